// The exports of the v2 store.

// The state machine
export { Store } from './store.js';
export type { SnapshotInProgress, Watcher } from './store.js';
export type { Listing, ListingPart } from './tree/listing.js';
export type { StoreStats } from './store-stats.js';
export type { PlainContent, PlainNode } from './plain-content.js';

// Commands and their results
export type { Command, CommandResult } from './commands/commands.js';
export type { WriteCommand } from './commands/writes.js';
export type { Event, NodeView } from './tree/event.js';

// Errors
export { StoreSnapshotError, storeErrorMessages } from './commands/errors.js';
export type { StoreError } from './commands/errors.js';

// Path normalization
export { cleanPath } from './tree/path.js';
