// The browser-safe part of the API. Nothing exported here depends on Node.
export { errorMessage } from './errors/errors.js';
export { joinRemedies } from './errors/remedies.js';
export type { NameFlag, Remedy } from './errors/remedies.js';
export { decodeText } from './text/decode-text.js';
export { splitLogLine } from './text/log-line.js';
export { escapeControls, pluralize, shellQuote } from './text/format.js';
