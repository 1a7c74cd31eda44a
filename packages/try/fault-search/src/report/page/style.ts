// The style sheet of the HTML report. It uses the same colors as the HTML pages of `corral check`.

export const pageStyle = `
main { padding: 20px clamp(12px, 3vw, 24px) 40px; }
h1, h2, h3, p, li, summary { overflow-wrap: anywhere; }
pre { margin: 0; font-size: 13px; white-space: pre-wrap; overflow-wrap: anywhere; }
summary { cursor: pointer; }
a { color: var(--blamed); }
mark { padding: 0 5px; border: 1px solid; border-radius: 8px; background: none; color: var(--blamed); font: 600 11px/16px system-ui, sans-serif; }
.symbols { position: absolute; width: 0; height: 0; }
.finding { margin-top: 36px; }
.finding h2 { margin: 0; font-size: 18px; }
.facts { display: grid; gap: 16px 40px; grid-template-columns: repeat(auto-fit, minmax(min(100%, 440px), 1fr)); }
.facts p { margin: 0 0 8px; max-width: 80ch; }
.harm { padding-left: 14px; border-left: 3px solid var(--wrong); }
.harm pre b { color: var(--wrong); }
.command { padding: 8px 12px; border: 1px solid var(--line); border-radius: 6px; }

.runs { margin: 24px 0; max-width: 760px; --time: 64px; --lane-width: 28px; --store-width: 48px; }
.run { min-width: 0; margin-bottom: 24px; }
.finding h3 { margin: 12px 0 4px; font-size: 15px; }
.run h3 { margin: 0 0 8px; }
.run ol { list-style: none; margin: 0; padding: 0; }
.run > ol { position: relative; }
.heads, .step {
  display: grid; align-items: start; align-content: start;
  grid-template-columns: var(--time) repeat(var(--lanes), var(--lane-width)) minmax(0, 1fr) var(--store-width);
}
.heads b { grid-area: 1 / calc(var(--lane) + 2); justify-self: center; z-index: 1; background: var(--paper); white-space: nowrap; font-size: 13px; }
.heads .store { grid-column: -2; }
.heads i { position: absolute; top: 0; bottom: 0; border-left: 1px solid var(--edge); left: calc(var(--time) + (var(--lane) + 0.5) * var(--lane-width)); }
.heads i.store { left: auto; right: calc(var(--store-width) / 2); }
.step { background: var(--paper); padding: 6px 0 2px; font-size: 13px; line-height: 17px; }
.step time { grid-area: 1 / 1; font-size: 12px; color: var(--soft); white-space: nowrap; }
.step p { margin: 0; padding: 0 6px; }
.text { grid-area: 1 / -3; }
.status { grid-area: 3 / -3; text-align: right; color: var(--soft); }
.step > svg {
  grid-column: calc(var(--lane) + 2) / -1; height: 10px; overflow: visible;
  width: calc(100% - (var(--store-width) + var(--lane-width)) / 2);
  margin-left: calc(var(--lane-width) / 2);
  fill: none; stroke: var(--ink); stroke-width: 1.5;
}
.step > .request { grid-row: 2; }
.step > .response { grid-row: 4; }
.client { grid-area: 2 / calc(var(--lane) + 2); place-self: center; z-index: 2; width: 16px; border: 1px solid var(--edge); border-radius: 9px; background: var(--paper); font-size: 11px; line-height: 16px; text-align: center; margin: -4px 0; }
.hit > svg { stroke: var(--wrong); stroke-width: 2; }
.hit mark, .hit .status, .cross { color: var(--wrong); }
.client.event { grid-row: 4; }
.client.event ~ .response { margin-left: calc(var(--lane-width) / 2 + 9px); width: calc(100% - (var(--store-width) + var(--lane-width)) / 2 - 9px); }
.cross { grid-area: 3 / calc(var(--lane) + 2); justify-self: center; z-index: 1; font-size: 20px; }
.cross.at-store { grid-column: -2; }
.moment .cross { grid-row: 1; }
.different { background: var(--state); }
.output { grid-area: 5 / -3; min-width: 0; padding: 0 6px; font-size: 12px; color: var(--soft); }
.output summary { white-space: nowrap; overflow: hidden; text-overflow: ellipsis; }
.output pre { font-size: 12px; }
.fold summary { margin-left: calc(var(--time) + var(--lanes) * var(--lane-width)); padding: 6px; font-size: 13px; color: var(--soft); }
.more { padding: 6px 0; font-size: 13px; }
@media print { .step, .harm, .command { break-inside: avoid; } }
@media (max-width: 1300px) {
  /* Text does not fit next to many lanes, so it covers them. */
  .many { --lane-width: 20px; }
  .many .text, .many .status, .many .output { grid-column: 2 / -2; z-index: 1; background: inherit; }
  .many .status { grid-column: -3; }
  .many .fold summary { margin-left: var(--time); }
}
@media (min-width: 1000px) {
  .two { display: grid; max-width: none; grid-template-columns: 1fr 1fr; gap: 0 40px; }
  .two .run { display: grid; grid-row: 1 / span var(--rows); grid-template-rows: subgrid; }
  .two .run > ol { display: grid; grid-row: 2 / -1; grid-template-rows: subgrid; }
}
`;
