// Exports for Corral's other packages. They may change in any release.
export { describeMissingV2 } from './api-rules.js';
export { parseJson } from './responses.js';
