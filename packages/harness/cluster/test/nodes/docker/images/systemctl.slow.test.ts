// Runs the unit manager contract tests against real systemd in a container node.
import { fileURLToPath } from 'node:url';
import { bundleSources } from '@corral/kit/build';
import { systemctlUnitManager } from '@corral/units';
import type { ProgramRunner } from '@corral/units';
import { managerContractTests } from '@corral/units/testing';
import { rolldown } from 'rolldown';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { execInContainer } from '../../../../src/nodes/docker/exec/exec.js';
import { detectContainerSupport } from '../detect-containers.js';
import { startStandaloneNode } from './standalone-node.js';
import type { StandaloneNode } from './standalone-node.js';
import { useNodeImage } from '../../../../src/testing/containers.js';

const containers = await detectContainerSupport();

describe.runIf(containers !== undefined)('systemd', () => {
  useNodeImage();

  let node: StandaloneNode;
  const run: ProgramRunner = async (program, args, { input } = {}) => {
    const command = [program, ...args];
    const { code, stdout, stderr } = await execInContainer(
      containers!.engine,
      node.container.id,
      command,
      input,
    );
    return { code, output: `${stdout}${stderr}` };
  };

  beforeAll(async () => {
    node = await startStandaloneNode(containers!, '#cloud-config\n');
    await node.exec('/usr/lib/corral/wait-ready');
  });
  afterAll(() => node[Symbol.asyncDispose]());

  it.each(managerContractTests)('$name', ({ check }) => check(systemctlUnitManager(run)));

  it('reports states and changes to a local program without systemctl, also after a reload and a reexec', async () => {
    const tree = fileURLToPath(new URL('../../../../../../..', import.meta.url));
    const { chunks } = await bundleSources(rolldown, tree, {
      entry: { main: fileURLToPath(new URL('local-manager-check.ts', import.meta.url)) },
      output: { format: 'esm', codeSplitting: false },
    });

    const result = await run('node', ['--input-type=module'], { input: chunks[0].code });

    expect(result).toEqual({ code: 0, output: 'passed\n' });
  });

  it("installs a unit's [Install] links, and leaves no files for an invalid unit", async () => {
    const manager = systemctlUnitManager(run);
    const wants = '/run/systemd/system/multi-user.target.wants';
    const text = '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n';

    await manager.load('wanted.service', text);
    await expect(manager.load('bad.service', '[Serv\n')).rejects.toMatchObject({
      code: 'E_UNIT_FILE',
    });

    expect(await node.exec('ls', wants, '/run/fleet/units')).toBe(
      `/run/fleet/units:\nwanted.service\n\n${wants}:\nwanted.service\n`,
    );
    await manager.unload('wanted.service');
    expect(await node.exec('find', '/run', '-name', 'wanted.service')).toBe('');
  });
});
