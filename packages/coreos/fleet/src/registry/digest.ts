// A short hash of the scheduling state, by which two machines can tell that they see the same.
import { createHash } from 'node:crypto';
import type { SchedulingState } from '../model/snapshot.js';

/** Omits what differs between equivalent views: the index, the launched markers and the order of metadata. */
export function digestOf({ machines, jobs }: SchedulingState): string {
  const content = [
    [...machines.values()].map((machine) => ({
      ...machine,
      metadata: [...machine.metadata].map((pair) => JSON.stringify(pair)).sort(),
    })),
    [...jobs.values()].map((job) => ({
      ...job,
      file: job.file.hash,
      requirements: undefined,
      launchedOn: undefined,
    })),
  ];
  return createHash('sha1').update(JSON.stringify(content)).digest('hex');
}
