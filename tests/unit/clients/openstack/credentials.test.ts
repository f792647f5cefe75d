import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { CloudApi } from "../../../../clients/openstack/api";
import type { Environment } from "../../../../clients/openstack/cloudFiles";
import { readCloudSettings } from "../../../../clients/openstack/credentials";

const clouds = `clouds:
  one:
    auth: { auth_url: http://k:5000, username: u, password: p1, project_name: t }
    region_name: R1
  app:
    auth_type: v3applicationcredential
    auth: { auth_url: http://k:5000/v3/, application_credential_id: i, application_credential_secret: s1 }
    verify: false
`;

function around(files: Record<string, string>, env: Record<string, string> = {}): Environment {
    return { env, home: "/home/a", cwd: "/site", read: (path) => files[path] };
}

describe("credentials", () => {
    test("can be shared between clouds with a merge key", () => {
        const merged = `${clouds.replace("one:", "one: &one")}  two: { <<: *one }\n`;
        expect(readCloudSettings({ cloud: "two" }, around({ "/site/clouds.yaml": merged })).region).toBe("R1");
    });

    test("come from clouds.yaml, where OpenStack's own clients look for it", () => {
        for (const path of [
            "/site/clouds.yaml",
            "/home/a/.config/openstack/clouds.yaml",
            "/etc/openstack/clouds.yaml",
        ]) {
            expect(readCloudSettings({ cloud: "one" }, around({ [path]: clouds }))).toMatchObject({
                authUrl: "http://k:5000/v3",
                region: "R1",
                verify: true,
            });
        }
        const given = around({ "/c.yaml": clouds }, { OS_CLIENT_CONFIG_FILE: "/c.yaml", OS_CLOUD: "one" });
        expect(readCloudSettings({}, given).authUrl).toBe("http://k:5000/v3");
    });

    test("are for the project that the site names", () => {
        const { request } = readCloudSettings(
            { cloud: "one", tenant: "other" },
            around({ "/site/clouds.yaml": clouds }),
        );
        expect(request).toMatchObject({ auth: { scope: { project: { name: "other", domain: { id: "default" } } } } });
    });

    test("of an application request no scope", () => {
        const settings = readCloudSettings({ cloud: "app" }, around({ "/site/clouds.yaml": clouds }));
        expect(settings.verify).toBe(false);
        expect(settings.request).toEqual({
            auth: {
                identity: { methods: ["application_credential"], application_credential: { id: "i", secret: "s1" } },
            },
        });
    });

    test("may be split into secure.yaml", () => {
        const open = "clouds: { one: { auth: { auth_url: http://k, username: u, project_name: t } } }";
        const secure = "clouds: { one: { auth: { password: hidden } } }";
        const { request } = readCloudSettings(
            { cloud: "one" },
            around({ "/site/clouds.yaml": open, "/site/secure.yaml": secure }),
        );
        expect(JSON.stringify(request)).toContain("hidden");
    });

    test("come from the environment if only Keystone's address is given", () => {
        const env = { OS_USERNAME: "u", OS_PASSWORD: "p", OS_CLOUD: "one", OS_REGION_NAME: "R2" };
        const settings = readCloudSettings({ authUrl: "https://k/v3", tenant: "t" }, around({}, env));
        expect(settings).toMatchObject({ authUrl: "https://k/v3", region: "R2" });
    });

    const entry = (text: string) => ({ "/site/clouds.yaml": `clouds: { c: { ${text} } }` });
    const passwordLogin = (user: object, scope: object) => ({
        auth: { identity: { methods: ["password"], password: { user: { ...user, password: "p" } } }, scope },
    });
    const u = (domain: object) => ({ name: "u", domain });
    const t = (domain: object) => ({ project: { name: "t", domain } });
    const login = "auth_url: http://k, username: u, project_name: t";

    // The expected values are openstacksdk's, in openstack/config/loader.py.
    test.each<[string, Record<string, string>, Record<string, string>, object]>([
        [
            "the password in a variable",
            entry(`auth: { ${login} }`),
            { OS_PASSWORD: "p" },
            { request: passwordLogin(u({ id: "default" }), t({ id: "default" })) },
        ],
        [
            "one domain for both",
            entry(`auth: { ${login}, password: p, domain_name: D }`),
            {},
            { request: passwordLogin(u({ name: "D" }), t({ name: "D" })) },
        ],
        [
            "a domain that is used where none is set",
            entry(`auth: { ${login}, password: p, user_domain_name: D, default_domain: e }`),
            {},
            { request: passwordLogin(u({ name: "D" }), t({ id: "e" })) },
        ],
        [
            "settings beside auth, with the old names",
            entry("auth: { auth_url: http://k, username: u, password: p }, tenant_name: t"),
            {},
            { request: passwordLogin(u({ id: "default" }), t({ id: "default" })) },
        ],
        [
            "a profile",
            {
                ...entry("profile: v, auth: { username: u, password: p, project_name: t }"),
                "/etc/openstack/clouds-public.yaml":
                    "public-clouds: { v: { auth: { auth_url: http://v:5000/v3 }, region_name: R9, interface: internal } }",
            },
            {},
            { authUrl: "http://v:5000/v3", region: "R9", endpointType: "internal" },
        ],
        [
            "the endpoints, certificates and settings of a region",
            entry(
                `auth: { ${login}, password: p }, endpoint_type: adminURL, verify: false, cacert: /ca, cert: /c, key: /k, regions: [{ name: R2, values: { cacert: /ca2 } }]`,
            ),
            { OS_REGION_NAME: "R2" },
            { endpointType: "admin", verify: false, caFile: "/ca2", certFile: "/c", keyFile: "/k", region: "R2" },
        ],
        [
            "the first of several regions, with its settings",
            entry(`auth: { ${login}, password: p }, regions: [{ name: R2, values: { cacert: /ca2 } }, R1]`),
            {},
            { caFile: "/ca2", region: "R2" },
        ],
        [
            "the first of a list of regions",
            entry(`auth: { ${login}, password: p }, regions: [R3, R1]`),
            {},
            { region: "R3" },
        ],
        [
            "a trust",
            entry("auth: { auth_url: http://k, username: u, password: p, trust_id: x }"),
            {},
            { request: passwordLogin(u({ id: "default" }), { "OS-TRUST:trust": { id: "x" } }) },
        ],
        [
            "an application credential by its name",
            entry(
                "auth: { auth_url: http://k, user_id: 7, application_credential_name: n, application_credential_secret: s }",
            ),
            {},
            {
                request: {
                    auth: {
                        identity: {
                            methods: ["application_credential"],
                            application_credential: { name: "n", user: { id: "7" }, secret: "s" },
                        },
                    },
                },
            },
        ],
        [
            "a token",
            entry("auth: { auth_url: http://k, token: x, project_id: 9 }"),
            {},
            {
                request: {
                    auth: { identity: { methods: ["token"], token: { id: "x" } }, scope: { project: { id: "9" } } },
                },
            },
        ],
        [
            "clouds.yml",
            { "/home/a/.config/openstack/clouds.yml": `clouds: { c: { auth: { ${login}, password: p } } }` },
            {},
            { authUrl: "http://k/v3" },
        ],
    ])("are read from clouds.yaml: %s", (_, files, env, expected) => {
        expect(readCloudSettings({ cloud: "c" }, around(files, env))).toMatchObject(expected);
    });

    test.each(["012389", "0x1F", "1e3", "1.50", "12345678901234567890", "true", ".inf"])(
        "keep the text %s",
        (password) => {
            const { request } = readCloudSettings(
                { cloud: "c" },
                around(entry(`auth: { ${login}, password: ${password} }`)),
            );
            expect(request).toMatchObject({ auth: { identity: { password: { user: { password } } } } });
        },
    );

    test("treat null as missing, and `no` as false", () => {
        const files = entry(`auth: { ${login}, password: null }, verify: no`);
        expect(readCloudSettings({ cloud: "c" }, around(files, { OS_PASSWORD: "p" }))).toMatchObject({
            request: passwordLogin(u({ id: "default" }), t({ id: "default" })),
            verify: false,
        });
    });

    test("of Kerberos and OpenID Connect are replaced by a token", () => {
        const kerberos = entry(`auth_type: v3kerberos, auth: { ${login} }`);
        expect(() => readCloudSettings({ cloud: "c" }, around(kerberos))).toThrow(
            /^auth_type v3kerberos .*OS_TOKEN=.*openstack token issue/,
        );
        expect(() =>
            readCloudSettings({ authUrl: "http://k" }, around({}, { OS_AUTH_TYPE: "v3oidcaccesstoken" })),
        ).toThrow(/^OS_AUTH_TYPE=v3oidcaccesstoken .*OS_TOKEN/);
        const { request } = readCloudSettings({ cloud: "c" }, around(kerberos, { OS_TOKEN: "x" }));
        expect(request).toMatchObject({ auth: { identity: { token: { id: "x" } } } });
    });

    test("of an identity provider get the same advice when Keystone refuses them", async () => {
        const keystone = createServer((_, response) => response.writeHead(401).end());
        await once(keystone.listen(0, "127.0.0.1"), "listening");
        const url = `http://127.0.0.1:${(keystone.address() as AddressInfo).port}`;
        const files = entry(`auth_type: v3oidcpassword, auth: { auth_url: "${url}", username: u, password: p }`);
        const project = new CloudApi(readCloudSettings({ cloud: "c" }, around(files))).getProject();
        await expect(project.finally(() => keystone.close())).rejects.toThrow(
            /refused the login; auth_type v3oidcpassword .*OS_TOKEN/,
        );
    });

    test("are never quoted from a file with a mistake", () => {
        const read = () => readCloudSettings({ cloud: "c" }, around(entry("auth: { password: hidden")));
        expect(read).toThrow(/^\/site\/clouds.yaml is not valid YAML/);
        expect(read).not.toThrow(/hidden/);
    });

    // As in gophercloud's clientconfig and Terraform's provider, which the plugin consists of.
    test.each<[string, object, Record<string, string>, object | undefined]>([
        ["no variable", { cloud: "one" }, {}, { name: "t" }],
        ["an id in the shell", { cloud: "one" }, { OS_PROJECT_ID: "9" }, { id: "9", fix: "unset OS_PROJECT_ID" }],
        ["a declared project", { cloud: "one", tenant: "other" }, {}, { name: "t" }],
        ["a URL", { authUrl: "http://k", tenant: "t" }, { OS_PROJECT_ID: "9" }, undefined],
        [
            "a URL and a cloud in the shell",
            { authUrl: "http://k" },
            { OS_CLOUD: "one" },
            { name: "t", fix: "unset OS_CLOUD" },
        ],
        ["an application credential", { cloud: "app" }, { OS_PROJECT_ID: "9" }, undefined],
    ])("tell which project the OpenStack plugin uses: %s", (_, ref, env, expected) => {
        const variables = { OS_USERNAME: "u", OS_PASSWORD: "p", ...env };
        const { pluginProject } = readCloudSettings(ref, around({ "/site/clouds.yaml": clouds }, variables));
        if (expected === undefined) expect(pluginProject).toBeUndefined();
        else expect(pluginProject).toMatchObject(expected);
    });

    test.each([
        [{ cloud: "two" }, {}, 'clouds.yaml has no cloud "two"; it has one, app'],
        [{}, {}, "the address of Keystone is missing"],
        [{ authUrl: "https://k" }, {}, "there are no credentials"],
    ])("that are missing for %j cause an error without secrets", (ref, env, message) => {
        const files = { "/site/clouds.yaml": clouds };
        expect(() => readCloudSettings(ref, around(files, env))).toThrow(message);
    });
});

test("an openrc file with Windows line ends is named as the cause, unless its values are not used", () => {
    const env = { OS_AUTH_URL: "http://k/v3\r", OS_USERNAME: "ann\r", OS_PASSWORD: "hidden\r" };
    expect(() => readCloudSettings({}, around({}, env))).toThrow(
        /^there is a carriage return at the end of OS_AUTH_URL, OS_PASSWORD, OS_USERNAME: the openrc file has Windows line ends\n {2}fix: tr -d '\\r'/,
    );
    expect(() => readCloudSettings({}, around({}, { OS_CLOUD: "one\r" }))).toThrow("Windows line ends");
    const unused = around({ "/site/clouds.yaml": clouds }, { OS_AUTH_URL: env.OS_AUTH_URL });
    expect(readCloudSettings({ cloud: "one" }, unused).authUrl).toBe("http://k:5000/v3");
});
