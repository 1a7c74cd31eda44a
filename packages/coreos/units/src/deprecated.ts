// Names that earlier releases of `@corral/units` exported.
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
  /** @deprecated Use `defaultControlSocketPath`. */
  defaultControlSocketPath as controlSocket,
  /** @deprecated Use `controlSocketEnvVar`. */
  controlSocketEnvVar as controlVariable,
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
  /** @deprecated Use `ProcessInfo`. */
  type ProcessInfo as ListedProcess,
  /** @deprecated Use `NamespacedPid`. */
  type NamespacedPid as ProgramIds,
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
export type {
  /** @deprecated Use `ChrootMapping`. */
  ChrootMapping as InsideMapping,
  /** @deprecated Use `HostMapping`. */
  HostMapping as ProcessMapping,
} from './services/command-builder.js';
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
