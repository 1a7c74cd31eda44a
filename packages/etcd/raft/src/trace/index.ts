// The trace format, its recorder, and its views for a terminal and a browser.
export { renderTracePage } from './page.js';
export { TraceRecorder } from './recorder.js';
export { formatSteps } from './steps.js';
export type { Trace } from './trace.js';
