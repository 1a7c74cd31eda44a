// The exports for Corral's other packages.
export { Supervisor } from './supervisor/supervisor.js';
export type { UnitCommand } from './supervisor/boot.js';
export { dryRunBoot } from './supervisor/dry-run.js';
export type { DryRunUnit } from './supervisor/dry-run.js';
export type { UnitManager, UnitSetup, UnitStatus } from './manager/unit-manager.js';
export { systemctlUnitManager } from './manager/systemctl.js';
export {
  defaultControlSocketPath,
  controlSocketEnvVar,
  localUnitManager,
} from './control/open-control.js';
export { openUnitFiles } from './files/unit-file-commands.js';
export { openUnitLogs } from './control/unit-logs.js';
export { serveControl } from './control/serve-control.js';
export { lastLine, runProgram } from './processes/run-program.js';
export type { ProgramResult, ProgramRunner } from './processes/run-program.js';
export type { UnitState } from './services/service-state.js';
export type { ChrootMapping } from './services/command-builder.js';
export type { ExecLine } from './options/command-line.js';
export type { Account } from './processes/accounts.js';
export { findInSameNamespace } from './processes/process-table.js';
export type { ProcessInfo, NamespacedPid } from './processes/process-table.js';
export type { NotifySocket } from './processes/notify-socket.js';
export { execFailedExitCode, hostProcessManager, startProcess } from './processes/processes.js';
export type {
  ProcessExit,
  ProcessRequest,
  ProcessManager,
  StartedProcess,
} from './processes/processes.js';
export { Unit, UnitError, parseUnitFile } from './files/unit-file.js';
export { writeVendorUnit } from './files/load.js';
export { enableUnit } from './files/enable.js';
export { isFileName, pathExists, resolveInRoot } from './files/root-paths.js';
export { isSupervisorLine } from './services/unit-journal.js';
export { checkUnitText } from './options/check-text.js';
export type { UnitProblem } from './options/check-text.js';
export {
  parseEnvironment,
  parseEnvironmentFile,
  splitQuotedWords,
} from './options/command-line.js';
export { parseShowOutput, parseUnitProperties } from './manager/show-output.js';
export type { UnitProperties } from './manager/show-output.js';
export { notifyUnavailableReason } from './processes/notify-socket.js';
