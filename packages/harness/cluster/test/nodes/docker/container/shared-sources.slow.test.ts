// To a Docker daemon in a virtual machine, a directory that the host does not share looks like a missing one.
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { dockerPreflight } from '../../../../src/nodes/docker/choose-plan.js';
import { testPlan } from '../../../support/plan.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { detectContainerSupport } from '../detect-containers.js';
import { useNodeImage } from '../../../../src/testing/containers.js';

const containers = await detectContainerSupport();

useNodeImage();

it.runIf(containers !== undefined)('names the source that Docker cannot see', async () => {
  const dir = createTempDir();
  symlinkSync('nowhere', join(dir, 'link'));
  const mount = [
    { source: dir, path: '/opt/a', isWritable: false },
    { source: join(dir, 'hidden'), path: '/opt/b', isWritable: false },
  ];

  const preflight = dockerPreflight(containers!.engine, {
    ...testPlan(),
    isEngineInVm: true,
    mount,
  });

  await expect(preflight).rejects.toThrow("at /opt/b: Docker's virtual machine cannot see it");
});
