/**
 * The script of all served pages. It fetches the page again and again, and changes only what differs: scroll position, focus, and selected
 * or typed text stay. An item or a row is the same if its first link is, and a form if its action is. So what goes away does not pass
 * the focus or a typed reason on to its neighbour.
 *
 * Text, because it runs in the browser: types and libraries of Node.js do not apply there.
 */
import { html } from "./html";

export const refreshScript = html`"use strict";
const refreshMs = 1000 * Number(document.body.dataset.refreshSec);
const notice = document.getElementById("notice");
let timer, oldTimer, inUse;

function keyOf(node) {
    if (node.nodeType !== Node.ELEMENT_NODE) return node.nodeName;
    const link = node.matches("li, tr") && node.querySelector("a")?.getAttribute("href");
    const action = node.matches("form, .ask") && (node.querySelector("form") ?? node).getAttribute("action");
    return node.nodeName + (node.id || link || action || node.getAttribute("aria-label") || "");
}

function update(old, fresh) {
    if (old.isEqualNode(fresh)) return;
    if (old.nodeType !== Node.ELEMENT_NODE) {
        old.nodeValue = fresh.nodeValue;
        return;
    }
    for (const { name } of [...old.attributes]) if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    const unused = Array.from(old.childNodes, (node) => ({ node, key: keyOf(node) }));
    const children = Array.from(fresh.childNodes, (child) => {
        const key = keyOf(child);
        const index = unused.findIndex((one) => one.key === key);
        if (index < 0) return child;
        const [{ node }] = unused.splice(index, 1);
        update(node, child);
        return node;
    });
    unused.forEach(({ node }) => node.remove());
    let place = old.firstChild;
    for (const child of children) {
        // An element that moves loses its focus and scroll position. So others make way, and are inserted again in their turn.
        const mustStay = inUse.includes(child);
        while (place !== child && (mustStay || place?.nodeType === Node.TEXT_NODE)) {
            const other = place;
            place = place.nextSibling;
            other.remove();
        }
        if (place === child) place = place.nextSibling;
        else old.insertBefore(child, place);
    }
}

function noticeWhenOld() {
    clearTimeout(oldTimer);
    oldTimer = setTimeout(() => (notice.textContent = "This status is old: waiting for a new one."), 3 * refreshMs);
}

/** Nobody looks at a hidden page: it asks for nothing, and its title must not show an old state. */
function scheduleRefresh() {
    clearTimeout(timer);
    if (document.hidden) document.title = "paused: " + document.querySelector("h1").textContent;
    else timer = setTimeout(refresh, refreshMs);
}

async function refresh() {
    clearTimeout(timer);
    try {
        const response = await fetch(location.origin + location.pathname + location.search, { cache: "no-store", redirect: "manual" });
        // The login has expired, and only the whole page can go to the issuer for the next one.
        if (response.type === "opaqueredirect") {
            if ([...document.querySelectorAll("label input")].every(({ value }) => value === "")) return location.reload();
            clearTimeout(oldTimer);
            notice.textContent = "Your login has expired. Copy what you have typed, and reload the page.";
            return;
        }
        const page = new DOMParser().parseFromString(await response.text(), "text/html");
        // Another program may use the port by now.
        if (page.body.dataset.refreshSec === undefined) throw new Error("not the status page");
        inUse = [...document.querySelectorAll(".scroll")].filter((table) => table.scrollLeft > 0);
        for (let node = document.activeElement; node; node = node.parentElement) inUse.push(node);
        update(document.body, page.body);
        document.title = page.title;
        noticeWhenOld();
    } catch {
        clearTimeout(oldTimer);
        notice.textContent = "The program that serves this page does not answer; it may have ended. This is its last status.";
        document.title = "no answer: " + document.querySelector("h1").textContent;
    }
    scheduleRefresh();
}

document.addEventListener("visibilitychange", () => (document.hidden ? scheduleRefresh() : refresh()));
noticeWhenOld();
scheduleRefresh();
`;
