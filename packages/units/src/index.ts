// The package's public API.
export { Supervisor } from './supervisor/supervisor.js';
export type { SupervisorOptions } from './supervisor/supervisor.js';
export type { BootOptions, UnitCommand } from './supervisor/boot.js';
export { dryRunBoot } from './supervisor/dry-run.js';
export type { DryRunUnit } from './supervisor/dry-run.js';
export type {
  ActiveState,
  JobResult,
  LoadState,
  UnitManager,
  UnitSetup,
  UnitStatus,
} from './manager/unit-manager.js';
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
export type { ChrootMapping, HostMapping } from './services/command-builder.js';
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
export { Unit, UnitError, parseBoolean, parseTimeSpan, parseUnitFile } from './files/unit-file.js';
export type { Assignment, UnitErrorCode } from './files/unit-file.js';
export { loadUnit, writeVendorUnit } from './files/load.js';
export { enableUnit } from './files/enable.js';
export type { EnableResult } from './files/enable.js';
export { isFileName, pathExists, resolveInRoot } from './files/root-paths.js';
export type { LoadedUnit } from './files/load.js';
export { isSupervisorLine } from './services/unit-journal.js';
export { checkUnitText } from './options/check-text.js';
export type { UnitProblem } from './options/check-text.js';
export { readService } from './options/service.js';
export type { Service } from './options/service.js';
export {
  expandVariables,
  parseEnvironment,
  parseEnvironmentFile,
  parseExecLine,
  splitQuotedWords,
} from './options/command-line.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `dryRunBoot`. */
  dryRunBoot as rehearseBoot,
  /** @deprecated Use `DryRunUnit`. */
  type DryRunUnit as RehearsedUnit,
} from './supervisor/dry-run.js';
export {
  /** @deprecated Use `systemctlUnitManager`. */
  systemctlUnitManager as systemctlUnits,
} from './manager/systemctl.js';
export {
  /** @deprecated Use `localUnitManager`. */
  localUnitManager as unitsOfThisNode,
  /** @deprecated Use `defaultControlSocketPath`. */
  defaultControlSocketPath as doorInside,
  /** @deprecated Use `controlSocketEnvVar`. */
  controlSocketEnvVar as doorVariable,
} from './control/open-control.js';
export {
  /** @deprecated Use `serveControl`. */
  serveControl as serveDoor,
} from './control/serve-control.js';
export type {
  /** @deprecated Use `CallServer` from `@corral/kit`. */
  CallServer as ServedDoor,
} from '@corral/kit';
export {
  /** @deprecated Use `openUnitFiles`. */
  openUnitFiles as filesBelow,
} from './files/unit-file-commands.js';
export {
  /** @deprecated Use `openUnitLogs`. */
  openUnitLogs as logsIn,
} from './control/unit-logs.js';
export type {
  /** @deprecated Use `ProgramResult`. */
  ProgramResult as Finished,
  /** @deprecated Use `ProgramRunner`. */
  ProgramRunner as Run,
} from './processes/run-program.js';
export {
  /** @deprecated Use `findInSameNamespace`. */
  findInSameNamespace as findBeside,
} from './processes/process-table.js';
export {
  /** @deprecated Use `pathExists`. */
  pathExists as isThere,
  /** @deprecated Use `resolveInRoot`. */
  resolveInRoot as resolveBelow,
} from './files/root-paths.js';
export {
  /** @deprecated Use `isSupervisorLine`. */
  isSupervisorLine as isOfSupervisor,
} from './services/unit-journal.js';
export type {
  /** @deprecated Use `UnitProblem`. */
  UnitProblem as UnitFlaw,
} from './options/check-text.js';
export {
  /** @deprecated Use `defaultControlSocketPath`. */
  defaultControlSocketPath as controlSocket,
  /** @deprecated Use `controlSocketEnvVar`. */
  controlSocketEnvVar as controlVariable,
} from './control/open-control.js';
export type {
  /** @deprecated Use `ChrootMapping`. */
  ChrootMapping as InsideMapping,
  /** @deprecated Use `HostMapping`. */
  HostMapping as ProcessMapping,
} from './services/command-builder.js';
export type {
  /** @deprecated Use `ProcessInfo`. */
  ProcessInfo as ListedProcess,
  /** @deprecated Use `NamespacedPid`. */
  NamespacedPid as ProgramIds,
} from './processes/process-table.js';
export {
  /** @deprecated Use `execFailedExitCode`. */
  execFailedExitCode as exitExec,
  /** @deprecated Use `hostProcessManager`. */
  hostProcessManager as machineProcesses,
  /** @deprecated Use `ProcessManager`. */
  type ProcessManager as Processes,
} from './processes/processes.js';
export {
  /** @deprecated Use `writeVendorUnit`. */
  writeVendorUnit as writeUnit,
} from './files/load.js';
export {
  /** @deprecated Use `expandVariables`. */
  expandVariables as expandWords,
  /** @deprecated Use `splitQuotedWords`. */
  splitQuotedWords as splitWords,
} from './options/command-line.js';
