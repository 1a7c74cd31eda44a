// Runs a user's test command against a temporary cluster.
export type { Context as HarnessContext } from './context/context.js';
export { ForeignServerGuard } from './foreign-servers/guard.js';
export { loadProtocol, selectProtocolName } from './protocols/load-protocol.js';
export {
  bootTemporaryCluster,
  checkBootFlags,
  formatBootFlags,
  requireProgram,
} from './temporary-cluster/boot.js';
export type { BootFlags } from './temporary-cluster/boot.js';
export { buildCommandEnv } from './temporary-cluster/command-env.js';
export type { SearchFlags } from './temporary-cluster/protocol.js';
export { RecordedOutput } from './temporary-cluster/recorded-output.js';
export { runCommandUnderTest } from './temporary-cluster/run-command.js';
export type { ClusterUsage, RunHarness } from './temporary-cluster/run-harness.js';
export type { TestEnvironment } from './temporary-cluster/test-environment.js';
