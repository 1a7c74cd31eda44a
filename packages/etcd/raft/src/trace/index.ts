// The trace format, its recorders, and its views for a terminal and a browser.
export { MemberRecorder } from './member-recorder.js';
export type { MemberEvents } from './member-recorder.js';
export { mergeEvents } from './merge.js';
export { renderTracePage } from './page.js';
export { TraceRecorder } from './recorder.js';
export { formatSteps } from './steps.js';
export type { Trace, TraceEvent } from './trace.js';
