// Creates a workload's job, which decides what its clients do: use ordinary keys, a queue or locks.
import type { KeyVersion } from '@corral/history-checker';
import { ClusterError } from '@corral/kit';
import { TaskGenerator, KeySpace, validateMix } from './task-generator.js';
import type { KeyCount, OperationMix } from './task-generator.js';
import { performOperation } from './job.js';
import type { Job } from './job.js';
import { LockJob } from './lock.js';
import type { ApiName } from '../store/store-apis.js';
import type { WorkloadOptions } from './options.js';
import { QueueJob } from './queue.js';

/** Throws `ClusterError` E_CONFIG if the workload needs features that the v2 API lacks. */
export function validateApi({ keys }: WorkloadOptions, api: ApiName): void {
  if (api === 'v3' || keys !== 'lock') return;
  throw new ClusterError(
    'E_CONFIG',
    `lease-based locks need the v3 API, but this workload uses ${api}`,
    {
      remedies: ["use the v3 API: --api v3, or api: 'v3' in a test"],
    },
  );
}

/**
 * Creates the job that the `keys` option selects. Throws `ClusterError` E_CONFIG if the operation mix is
 * invalid.
 */
export function createJob(
  { keys = 6, mix, leaseTtlSeconds = 2 }: Pick<WorkloadOptions, 'keys' | 'mix' | 'leaseTtlSeconds'>,
  directory: string,
  latest: (key: string) => KeyVersion | undefined,
): Job {
  let valueCount = 0;
  const value = (): string => {
    valueCount += 1;
    return `v${valueCount}`;
  };
  if (keys === 'queue' || keys === 'lock') {
    if (mix !== undefined)
      throw new ClusterError('E_CONFIG', `a ${keys} workload does not accept a mix`);
    return keys === 'queue'
      ? new QueueJob(directory, value)
      : new LockJob(directory, value, leaseTtlSeconds);
  }
  const effectiveMix = mix ?? defaultMix(keys);
  validateMix(effectiveMix, keys);
  const keySpace = new KeySpace(directory, keys);
  return {
    createWorker(prng) {
      const generator = new TaskGenerator({
        keys: keySpace,
        mix: effectiveMix,
        prng,
        latest,
        value,
      });
      return {
        performNext(client) {
          const { key, action } = generator.next();
          return performOperation(client, key, action);
        },
      };
    },
    finalize: (operations) => operations,
    listKeys: () => keySpace.all(),
  };
}

function defaultMix(keys: KeyCount): OperationMix {
  return keys === 'fresh' ? { create: 9, get: 1 } : { set: 5, cas: 2, get: 3 };
}
