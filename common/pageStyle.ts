/**
 * The style of the page. Text has a contrast of at least 4.5 in the light and in the dark scheme, which
 * tests/processes/cli/status/browser.test.ts checks. Colour is never the only sign of a state.
 */
import { html } from "./html";

export const style = html`
:root { color-scheme: light dark; --back: #fff; --card: #f6f8fa; --text: #1f2328; --soft: #59636e; --line: #d1d9e0;
  --ok: #1a7f37; --lead: #0550ae; --bad: #c1121f; --badBack: #fff1f0; --rest: #7d4e00; --restBack: #fff8e5; --used: #0969da; --free: #d8dee4; }
@media (prefers-color-scheme: dark) { :root { --back: #0d1117; --card: #161b22; --text: #e6edf3; --soft: #9da7b3; --line: #30363d;
  --ok: #56d364; --lead: #79c0ff; --bad: #ff9a94; --badBack: #3b1519; --rest: #e3b341; --restBack: #2e2410; --used: #388bfd; --free: #30363d; } }
* { box-sizing: border-box; }
body { font: 15px/1.45 system-ui, sans-serif; margin: 0 auto; max-width: 100rem; padding: 1.2rem; background: var(--back); color: var(--text); }
h1 { margin: 0; font-size: 1.6rem; overflow-wrap: anywhere; } h2 { font-size: 1.1rem; margin: 1.8rem 0 .6rem; } h3, h4 { margin: 0; font-size: .95rem; }
h4 { font-size: .8rem; font-weight: 600; color: var(--soft); margin: .7rem 0 .3rem; }
a { color: var(--lead); } p { margin: .2rem 0; }
.time, small, .soft { color: var(--soft); }
.verdict { border: 1px solid var(--line); border-left: .5rem solid var(--ok); border-radius: .4rem; background: var(--card); padding: .7rem 1rem; margin: 1rem 0; }
.verdict strong { color: var(--ok); font-size: 1.15rem; }
.verdict.bad { border-color: var(--bad); background: var(--badBack); } .verdict.bad strong { color: var(--bad); }
.verdict ul { margin: .4rem 0 0; padding-left: 1.2rem; }
.facts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(12.5rem, 46%), 1fr)); gap: .6rem; margin: 0; }
.facts div { border: 1px solid var(--line); border-radius: .4rem; padding: .45rem .7rem; overflow-wrap: anywhere; }
.facts dt { color: var(--soft); font-size: .8rem; } .facts dd { margin: 0; }
.facts .bad { border-color: var(--bad); background: var(--badBack); } .facts .notice { border-color: var(--rest); background: var(--restBack); }
.zones { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(19rem, 100%), 1fr)); gap: .9rem; align-items: start; }
.zone { border: 1px solid var(--line); border-radius: .6rem; padding: .7rem; background: var(--card); }
.zone header { display: flex; justify-content: space-between; gap: .5rem; align-items: baseline; flex-wrap: wrap; }
.hosts { list-style: none; margin: .4rem 0 0; padding: 0; display: grid; gap: .35rem; grid-template-columns: repeat(auto-fill, minmax(5.9rem, 1fr)); }
.host { display: block; height: 100%; border: 1px solid var(--line); border-radius: .35rem; padding: .25rem .45rem; background: var(--back); color: var(--text); text-decoration: none; font-size: .8rem; }
.host:hover, .host:focus-visible { outline: 2px solid var(--lead); }
.host b { display: block; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.servers { grid-template-columns: 1fr; } .servers .host { font-size: .85rem; }
.host.bad { border: 2px solid var(--bad); background: var(--badBack); } .host.notice { border: 2px dashed var(--rest); background: var(--restBack); }
.role { display: inline-block; } .role + .role::before { content: "· "; color: var(--soft); font-weight: 400; }
.leader { color: var(--lead); font-weight: 600; } .down, .inactive, .failing, .trouble { color: var(--bad); font-weight: 600; } .drained, .unknown { color: var(--rest); font-weight: 600; }
.bar { display: block; width: 100%; height: .35rem; margin-top: .2rem; border-radius: .2rem; background: var(--free); } .bar rect { fill: var(--used); }
.pages { display: flex; flex-wrap: wrap; gap: .2rem 1.1rem; list-style: none; margin: 0; padding: 0; }
pre { background: var(--card); border: 1px solid var(--line); border-radius: .4rem; padding: .5rem .7rem; margin: .3rem 0 1rem; font-size: .85rem; white-space: pre-wrap; overflow-wrap: anywhere; }
nav.site { margin: 0 0 1rem; padding-bottom: .6rem; border-bottom: 1px solid var(--line); } nav.site a { padding: .1rem 0; }
button, input { font: inherit; min-height: 2.2rem; max-width: 100%; } button { padding: 0 .9rem; } summary { cursor: pointer; } td button { min-height: 1.7rem; }
.actions { display: flex; flex-wrap: wrap; align-items: baseline; gap: .6rem 1.2rem; margin: .8rem 0; } td .actions { margin: 0; }
.ask summary { color: var(--bad); padding: .2rem 0; white-space: nowrap; } .ask[open] { flex-basis: 100%; }
.choice { border: 1px solid var(--line); border-radius: .4rem; background: var(--card); padding: .6rem .8rem; width: min(34rem, 100%); min-width: 15rem; } .ask .choice { border-color: var(--bad); }
.choice label, .choice input { display: block; width: 100%; } .choice label { margin: .4rem 0 .6rem; } .decisions { display: grid; gap: 1.6rem; }
.sides { display: grid; gap: 0 2rem; align-items: start; } .sides > * { min-width: 0; } @media (min-width: 60rem) { .sides { grid-template-columns: 3fr 2fr; } }
progress { width: 100%; } figure { margin: 1rem 0; } figure > svg { max-width: 32rem; } img { max-width: 100%; background: #fff; } .good { color: var(--ok); font-weight: 600; }
nav { display: flex; flex-wrap: wrap; align-items: baseline; gap: .2rem 1.1rem; margin-top: .4rem; } .reason { margin: 1rem 0; } main { overflow-wrap: break-word; }
main > section > h3 { margin-top: .7rem; } .scroll { overflow-x: auto; } .long { display: block; min-width: 14rem; }
table { border-collapse: collapse; width: 100%; font-size: .88rem; }
th, td { text-align: left; vertical-align: top; padding: .3rem .9rem .3rem 0; border-top: 1px solid var(--line); }
thead th { border: 0; color: var(--soft); font-weight: 600; } tbody th, .short { white-space: nowrap; } td .bar { width: 7rem; }
@media (max-width: 36rem) { tbody th { white-space: normal; } [aria-label=work] tr { display: flex; flex-wrap: wrap; border-top: 1px solid var(--line); }
  [aria-label=work] thead { display: none; } [aria-label=work] tr > * { border: 0; } [aria-label=work] td:last-child { width: 100%; padding-top: 0; } }
@media (max-width: 36rem) { thead:has(th:nth-child(5)) th, tr:has(> td:first-child + td + td + td + td) > td { white-space: nowrap; }
  .long, .choice { white-space: normal; } td .long { min-width: 16rem; } td .actions:not(:has([open])) { flex-wrap: nowrap; } }
tr:target { outline: 2px solid var(--lead); }
#notice { position: sticky; top: 0; z-index: 1; margin: 0; background: var(--restBack); color: var(--rest); font-weight: 600; }
#notice:not(:empty) { border: 1px solid var(--rest); border-radius: .4rem; padding: .5rem 1rem; margin: .6rem 0; }
`;
