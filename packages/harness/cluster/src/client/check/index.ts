// The exports for checking a live cluster.
export { identifyCodeUnderTest, requireFreshBuild } from './code-under-test.js';
export { checkBeforeBoot, describeCrashes, runCheck, writeLogs, writeUnitLogs } from './run.js';
export { runDefaultCheck } from './default-check.js';
export type { DefaultCheckOptions } from './default-check.js';
export { addClusterSecrets, addSpecSecrets } from '../cluster-secrets.js';
export { saveRaftTrace } from '../raft-trace.js';
export { requireFixedPortsUnused } from '../services/fixed-ports.js';
export { openService } from '../services/checked-service.js';
export { requireComposeServices } from '../services/compose-targets.js';
export { requireComposeDisks } from '../services/injectable-faults.js';
export { withProbedPorts } from '../services/probe-ports.js';
export { requireRecoveryScript, runRecoveryCommand } from '../services/recovery-command.js';
export { withSmallSnapshots } from './small-snapshots.js';
