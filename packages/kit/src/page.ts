// The browser-safe part of the API. Nothing exported here depends on Node.
export { joined } from './errors/remedies.js';
export type { NameFlag, Remedy } from './errors/remedies.js';
export { lineParts } from './text/log-line.js';
export type { LineParts } from './text/log-line.js';
export { escapeControls, shellWord } from './text/words.js';
