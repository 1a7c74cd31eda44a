// The page's style sheet, with a light and a dark theme. Printing always uses the light theme.

export const style = `
:root {
  color-scheme: light dark;
  --paper: #fff; --ink: #1b1f24; --soft: #59636e; --line: #d8dee4;
  --write: #dbe9fb; --read: #fff; --edge: #8c959f; --blamed: #1f5fb0;
  --wrong: #b3261e; --wrong-fill: #fde7e5; --state: #eef1f4; --fault: #f6d58a; --vote: #cdbdf0;
  --served: #7fa8dc; --outage: #c77c02; --recovery: #0b8a6f; --anomaly: #e0140a;
}
@media screen and (prefers-color-scheme: dark) {
  :root {
    --paper: #14171c; --ink: #e6e9ed; --soft: #9aa4af; --line: #30363d;
    --write: #1d3350; --read: #14171c; --edge: #6e7781; --blamed: #7db2f5;
    --wrong: #ff8a80; --wrong-fill: #4a1d1a; --state: #22272e; --fault: #6b4e12; --vote: #43356b;
    --served: #456fa5; --outage: #e0a030; --recovery: #3fd0ae; --anomaly: #ff4d42;
  }
}
@media print { :root { color-scheme: light; } }
body { margin: 0; background: var(--paper); color: var(--ink); font: 15px/1.5 system-ui, sans-serif; }
main { padding: 20px 24px 40px; }
h1 { font-size: 22px; margin: 0 0 4px; }
h1 b { display: inline-block; min-width: 22px; }
h2 { font-size: 15px; margin: 24px 0 6px; }
code, svg text, td { font-family: ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace; }
.reason { font-size: 17px; max-width: 80ch; margin: 0 0 16px; }
.note { color: var(--soft); max-width: 90ch; margin: 8px 0 0; }
.scene { overflow-x: auto; border: 1px solid var(--line); border-radius: 6px; }
svg { display: block; }
svg text { font-size: 11px; fill: var(--ink); }
.lane, .tick { stroke: var(--line); }
.tick { stroke-dasharray: 2 4; }
svg .name, svg .time { fill: var(--soft); }
svg .time { text-anchor: middle; }
.bar rect { fill: var(--write); stroke: var(--edge); }
.read rect { fill: var(--read); }
.open rect { stroke-dasharray: 5 4; }
.blamed rect { stroke: var(--blamed); stroke-width: 2.5; }
.impossible rect { fill: var(--wrong-fill); stroke: var(--wrong); stroke-width: 3; }
svg .cross { fill: var(--wrong); font-weight: bold; }
.bar circle { fill: var(--ink); stroke: var(--paper); stroke-width: 1.5; }
.order { fill: none; stroke: var(--ink); stroke-width: 1.5; opacity: 0.4; }
.state rect { fill: var(--state); stroke: var(--paper); }
.last rect { stroke: var(--wrong); stroke-width: 2; }
.band rect { fill: var(--fault); opacity: 0.45; }
.election rect, .membership rect { fill: var(--vote); }
svg .answered { fill: var(--served); }
svg .unanswered, .event.note rect { fill: var(--soft); }
svg .anomaly { fill: var(--anomaly); }
.anomaly.stripe, .timeline .band rect { opacity: 0.3; }
.event.fault rect { fill: var(--outage); }
svg .recovery { stroke: var(--recovery); stroke-width: 3; }
.recovery.unit { stroke-dasharray: 5 2; }
.recovery.none { stroke: var(--soft); stroke-dasharray: 1 3; }
.timeline-legend { display: flex; flex-wrap: wrap; gap: 0 18px; margin: 0 0 6px; color: var(--soft); font-size: 13px; }
.timeline-legend svg { display: inline; margin-right: 6px; }
.band.note rect { fill: var(--line); }
table { border-collapse: collapse; font-size: 13px; }
th { text-align: left; font-weight: 600; color: var(--soft); }
th, td { padding: 4px 16px 4px 0; border-bottom: 1px solid var(--line); vertical-align: top; }
tr.impossible td { color: var(--wrong); font-weight: bold; }
:target rect { stroke-width: 4; }
`;
