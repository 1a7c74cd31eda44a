// The entry point `@corral/check/cluster-view`.
export { membersOf, votersOf } from '../cluster-view.js';
export type { ClusterView, NodeView } from '../cluster-view.js';
