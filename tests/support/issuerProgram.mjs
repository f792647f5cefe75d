// A real OpenID Connect issuer (the library oidc-provider). It is a program of its own, because Jest cannot load the library.
// Its argument is a JSON file with an IssuerSettings (issuer.ts), from which it reads the groups again at each login.
import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import Provider from "oidc-provider";

const readSettings = () => JSON.parse(readFileSync(process.argv[2], "utf8"));
const { url, key, certificate, client } = readSettings();
// The key goes through PEM, because Node.js 20 can deadlock while it exports a newly generated key object as a JWK.
const { privateKey } = generateKeyPairSync("rsa", {
    modulusLength: 2048,
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
});
const signingKey = createPrivateKey(privateKey).export({ format: "jwk" });

const provider = new Provider(url, {
    clients: [{ client_id: client.id, client_secret: client.secret, redirect_uris: [client.callback] }],
    jwks: { keys: [signingKey] },
    cookies: { keys: [client.secret] },
    claims: { email: ["email", "email_verified"], profile: ["groups"] },
    findAccount: (_context, name) => ({
        accountId: name,
        claims: () => ({
            sub: name,
            email: `${name}@example.org`,
            email_verified: name !== "unverified",
            groups: readSettings().groups[name] ?? [],
        }),
    }),
    // As in a single sign-on, nobody is asked for consent.
    async loadExistingGrant({ oidc }) {
        const grant = new provider.Grant({ clientId: client.id, accountId: oidc.session.accountId });
        grant.addOIDCScope("openid email profile");
        await grant.save();
        return grant;
    },
});

const handle = provider.callback();
const { hostname, port } = new URL(url);
createServer({ key, cert: certificate }, (request, response) => {
    // Its login form would load a font from the internet.
    response.setHeader("Content-Security-Policy", "default-src 'self' 'unsafe-inline'");
    void handle(request, response);
}).listen(Number(port), hostname, () => process.send("listens"));
process.on("disconnect", () => process.exit());
