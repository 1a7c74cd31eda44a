// Fault schedules and checks for the user's service, for Corral's other packages.
export { listUnitsOn, needsDisk } from '../engine/layout.js';
export { listStoppedNodes } from '../engine/schedule.js';
export { recoveryTimeoutMs } from '../engine/target.js';
export { bypassSubject } from '../service/bypass-detector.js';
export { startClientTrial } from '../service/client-trial.js';
export type { ClientCommand } from '../service/client-process.js';
export { serviceWorkloadNames } from '../service/client-workload.js';
export { formatUnitFailure } from '../service/problem-monitor.js';
export { prepareFaults } from '../service/run-faults.js';
export type { FaultReport, FaultRunOptions } from '../service/run-faults.js';
export {
  defaultServiceFaults,
  listAvailableKinds,
  serviceFaultKinds,
} from '../service/fault-kinds.js';
export type { ServiceLayout } from '../service/project.js';
export type { RunningWorkload } from '../workload/service-workload.js';
export { runServiceCheck } from '../service/service-check.js';
export type { ServiceCheckOptions, ServiceRun } from '../service/service-check.js';
export { describeSlowness, measureCpuShare } from '../service/slow-service.js';
export { listGroups, listNodes, listWatchedUnits, markGuessedGroups } from '../service/project.js';
export type { Service } from '../service/project.js';
export { summarizeError } from '../service/error-summary.js';
export { formatProbe, parseProbe } from '../service/http-probe.js';
export type { HttpProbe } from '../service/http-probe.js';
export { toUnknownHostError } from '../service/probe-source.js';
export { describeGaps } from '../report/facts.js';
export type { Gap, Note } from '../report/facts.js';
export { ServiceDownError } from '../service/checked-service.js';
export type {
  CheckedService,
  ContainerObserver,
  UnitExit,
  UnitFailure,
} from '../service/checked-service.js';
export { eventually, openScope, unlessAborted } from '../workload/waits.js';
