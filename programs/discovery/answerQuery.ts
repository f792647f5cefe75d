/** Answers DNS queries for the names of one domain. */
import type { Answer, DecodedPacket, Packet } from "dns-packet";
import { AUTHORITATIVE_ANSWER } from "dns-packet";
import { REPORT_LABEL } from "../../clients/discoveryReport";
import type { Names, NameSettings } from "./names";

const NO_ERROR = 0;
const SERVER_FAILURE = 2;
const NAME_ERROR = 3;
const NOT_IMPLEMENTED = 4;
const REFUSED = 5;
const RECURSION_DESIRED = 0x100;

interface Records {
    readonly code: number;
    readonly answers: readonly Answer[];
    readonly additionals?: readonly Answer[];
}

/** Starts at another item for each query: clients use the first address. */
const rotate = <T>(items: readonly T[], count: number): T[] => {
    const start = count % items.length;
    return [...items.slice(start), ...items.slice(0, start)];
};

function findRecords(
    type: string,
    queryName: string,
    names: Names,
    { domain, ttlSec: ttl }: NameSettings,
    queryCount: number,
): Records {
    const name = queryName.toLowerCase().replace(/\.$/, "");
    if (name !== domain && !name.endsWith(`.${domain}`)) return { code: REFUSED, answers: [] };
    if (name === `${REPORT_LABEL}.${domain}` && type === "TXT" && names.report !== undefined)
        return { code: NO_ERROR, answers: [{ type, name: queryName, ttl: 0, data: JSON.stringify(names.report) }] };
    const addresses = names.addresses.get(name);
    const services = names.services.get(name);
    if (addresses === undefined && services === undefined) {
        // Resolvers ask the next server after a failure, but believe that a name does not exist.
        if (names.isUncertain?.(name)) return { code: SERVER_FAILURE, answers: [] };
        return { code: names.parents.has(name) ? NO_ERROR : NAME_ERROR, answers: [] };
    }
    const addressRecords = (owner: string, list: readonly string[]): Answer[] =>
        list.map((data) => ({ type: "A", name: owner, ttl, data }));
    if (services !== undefined && (type === "SRV" || type === "ANY")) {
        const targets = [...new Set(services.map(({ target }) => target))];
        return {
            code: NO_ERROR,
            answers: rotate(services, queryCount).map(({ target, port }) => ({
                type: "SRV",
                name: queryName,
                ttl,
                data: { target, port, priority: 0, weight: 0 },
            })),
            additionals: targets.flatMap((target) => addressRecords(target, names.addresses.get(target) ?? [])),
        };
    }
    if (addresses !== undefined && (type === "A" || type === "ANY"))
        return { code: NO_ERROR, answers: addressRecords(queryName, rotate(addresses, queryCount)) };
    return { code: NO_ERROR, answers: [] };
}

/** Limits how long resolvers cache an empty answer. Without this record, it could be hours. */
const authorityRecord = ({ domain, ttlSec }: NameSettings): Answer => ({
    type: "SOA",
    name: domain,
    ttl: ttlSec,
    data: {
        mname: `ns.${domain}`,
        rname: `root.${domain}`,
        serial: 1,
        refresh: 60,
        retry: 60,
        expire: 86_400,
        minimum: ttlSec,
    },
});

/**
 * @param queryCount of the server so far
 * @returns undefined when the packet is not a query
 */
export function answerQuery(
    query: DecodedPacket,
    names: Names,
    settings: NameSettings,
    queryCount: number,
): Packet | undefined {
    if (query.type === "response") return undefined;
    const { id, flags = 0, questions = [] } = query;
    const [question, ...more] = questions;
    const isSupported = more.length === 0 && (query as { readonly opcode?: string }).opcode === "QUERY";
    const {
        code,
        answers,
        additionals = [],
    }: Records = question === undefined || !isSupported
        ? { code: NOT_IMPLEMENTED, answers: [] }
        : findRecords(question.type, question.name, names, settings, queryCount);
    const isEmpty = answers.length === 0 && (code === NO_ERROR || code === NAME_ERROR);
    return {
        type: "response",
        id,
        flags: AUTHORITATIVE_ANSWER | (flags & RECURSION_DESIRED) | code,
        // Many questions with compressed names would make the answer far larger than the query.
        questions: questions.slice(0, 1),
        answers: [...answers],
        authorities: isEmpty ? [authorityRecord(settings)] : [],
        additionals: [...additionals],
    };
}
