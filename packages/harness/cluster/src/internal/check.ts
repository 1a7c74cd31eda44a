// The part of `@corral/cluster/check` that only Corral's other packages use. It may change in any release.
export { runDefaultCheck } from '../client/check/default-check.js';
export type { DefaultCheckOptions } from '../client/check/default-check.js';
export { describeCrashes, writeUnitLogs } from '../client/check/run.js';
export { addClusterSecrets, addSpecSecrets } from '../client/cluster-secrets.js';
export { requireFixedPortsUnused } from '../client/services/fixed-ports.js';
export { openService } from '../client/services/checked-service.js';
export { requireComposeServices } from '../client/services/compose-targets.js';
export { withProbedPorts } from '../client/services/probe-ports.js';
export { requireRecoveryScript, runRecoveryCommand } from '../client/services/recovery-command.js';
export { getCheckStatuses, mergeResults } from '@corral/check/internal/check';
export type { CheckStatus } from '@corral/check/internal/check';
export type { DefaultCheckRun } from '@corral/check/internal/check';
export { withSmallSnapshots } from '../client/check/small-snapshots.js';
