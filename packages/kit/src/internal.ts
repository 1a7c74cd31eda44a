// Exports for Corral's other packages. They may change in any release.
export { UsageError } from './errors/usage-error.js';
export { withUserPath } from './machine/user-path.js';
export { readInteger, readPorts } from './text/option-values.js';
