// The combinations of faults, and the store, that disks.test.ts leaves out.
import { useNodeImage } from '@corral/cluster/testing';
import { describe } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';
import { defineOverlappingFaultTests, describeMemberOnDisk } from './support/disk-faults.js';
import { useDiskWorker } from './support/disk-worker.js';

describe.runIf(canBoot('docker'))('a worker with two disks', () => {
  useNodeImage();

  defineOverlappingFaultTests(useDiskWorker(), 'remaining');
});

describeMemberOnDisk('etcd');
