// Announces each workload that starts, so that a test runner can save its history if the test fails. The
// announcements use a diagnostics channel, which works even if a process has loaded two copies of Corral's
// modules.
import { channel, subscribe } from 'node:diagnostics_channel';
import type { History } from '@corral/history-checker';
import type { WorkloadEnvironment } from './options.js';

export type StartedWorkload = Pick<WorkloadEnvironment, 'cluster' | 'catchUp'> & {
  readonly workload: {
    readonly history: History;
    readonly settledHistory: History;
    readonly isHalted: boolean;
    halt(): Promise<void>;
  };
};

const startChannel = channel('corral:workload:start');

export function announceStart(
  workload: StartedWorkload['workload'],
  environment: Omit<StartedWorkload, 'workload'>,
): void {
  startChannel.publish({ ...environment, workload } satisfies StartedWorkload);
}

export function onWorkloadStart(listener: (started: StartedWorkload) => void): void {
  subscribe(startChannel.name, (message) => listener(message as StartedWorkload));
}
