// Runs the workload tests of runtimes.test.ts in containers.
import { useNodeImage } from '@corral/cluster/testing';
import { sharedTest } from 'corral/vitest';
import { describe } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';
import { fastRestartSpec } from './fast-restart.js';
import { defineWorkloadTests } from './support/runtimes.js';

const it = sharedTest.extend('spec', { scope: 'file' }, fastRestartSpec('docker'));

describe.runIf(canBoot('docker'))('a cluster on the docker runtime', () => {
  useNodeImage();

  defineWorkloadTests(it, 'docker');
});
