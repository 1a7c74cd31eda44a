// A reference model and instrumentation for tests and simulations. Servers do not use them.
export { NaiveStore } from './naive-store.js';
export { countVisits } from './visits.js';
