// Docker API helpers for packages that run containers. dockerode is loaded only when a connection
// is opened.
export { createContainer, createNetwork } from './create.js';
export { connectEngine, engineErrorMessage, findEngine, engineStatusCode } from './engine.js';
export type { Engine } from './engine.js';
