// Runs the unit manager contract tests against real systemd in a container node.
import { systemctlUnitManager } from '@corral/units';
import type { ProgramRunner } from '@corral/units';
import { managerContractTests } from '@corral/units/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { execIn } from '../../../src/nodes/docker/inside/exec.js';
import { containersHere } from './engine-here.js';
import { startNode } from './node-here.js';
import type { Node } from './node-here.js';

const here = await containersHere();

describe.runIf(here !== undefined)('systemd', () => {
  let node: Node;
  const run: ProgramRunner = async (program, words, { input } = {}) => {
    const line = [program, ...words];
    const { code, stdout, stderr } = await execIn(here!.engine, node.container.id, line, input);
    return { code, output: `${stdout}${stderr}` };
  };

  beforeAll(async () => {
    node = await startNode(here!, '#cloud-config\n');
    await node.ask('/usr/lib/corral/wait-ready');
  });
  afterAll(() => node[Symbol.asyncDispose]());

  it.each(managerContractTests)('$name', ({ check }) => check(systemctlUnitManager(run)));

  it('enables a unit with [Install] and leaves no file for an invalid unit', async () => {
    const units = systemctlUnitManager(run);
    const wants = '/run/systemd/system/multi-user.target.wants';
    const text = '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n';

    await units.load('wanted.service', text);
    await expect(units.load('bad.service', '[Serv\n')).rejects.toMatchObject({
      code: 'E_UNIT_FILE',
    });

    expect(await node.ask('ls', wants, '/run/fleet/units')).toBe(
      `/run/fleet/units:\nwanted.service\n\n${wants}:\nwanted.service\n`,
    );
    await units.unload('wanted.service');
    expect(await node.ask('find', '/run', '-name', 'wanted.service')).toBe('');
  });
});
