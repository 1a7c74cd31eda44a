// Fault schedules and checks for the user's service, for Corral's other packages. They may change in any release.
export { recoveryTimeoutMs } from '../check/fault-cycle.js';
export { requireStartableClient } from '../service/client-pool.js';
export type { ClientCommand } from '../service/client-process.js';
export { serviceWorkloadNames } from '../service/client-workload.js';
export { readSchedule } from '../service/parse-schedule.js';
export { FaultRunner, tooShortReason } from '../service/run-faults.js';
export type { FaultReport, FaultRunOptions } from '../service/run-faults.js';
export { describeRounds, serviceFaultKinds } from '../service/schedule.js';
export type { Round, Schedule, ServiceLayout } from '../service/schedule.js';
export { runServiceCheck } from '../service/service-check.js';
export type { CheckedService, ServiceCheckOptions, ServiceRun } from '../service/service-check.js';
export { findSmallestSchedule } from '../service/reruns.js';
export type { DisposableService } from '../service/reruns.js';
export type { ShrinkResult } from '../service/shrink.js';
