// Tests where a submitted unit's contents come from: the cluster, a local file or a template.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { World } from '../support/fleetctl-world.js';
import { useStore } from '../support/store.js';

const client = useStore();
let world: World;

beforeEach(async () => {
  world = await World.start(client());
  world.write('a.service', '/bin/a');
});
afterEach(() => world.close());

describe('a local file that differs from the cluster', () => {
  it.each([
    ['submit', 'inactive'],
    ['load', 'loaded'],
    ['start', 'launched'],
    ['restart', 'inactive'],
  ])('makes %s warn and continue without --replace', async (command, state) => {
    await world.run('submit ./a.service');
    world.write('a.service', '/bin/b');

    const ran = await world.run(`${command} ./a.service`);

    const how = `differs from local unit file ${join(world.folder, 'a.service')}`;
    expect(ran.stderr).toContain(`WARNING: Unit a.service in registry ${how}. Add --replace`);
    expect(ran.code).toBe(0);
    expect(await world.textOf('a.service')).toContain('/bin/a');
    expect(await world.targetOf('a.service')).toBe(state);
  });

  it('replaces a running unit with start --replace', async () => {
    await world.run('start ./a.service');
    world.write('a.service', '/bin/b');

    const ran = await world.run('start --replace ./a.service');

    expect([ran.code, ran.stderr]).toEqual([0, '']);
    expect(await world.textOf('a.service')).toContain('/bin/b');
  });

  it('replaces and stops a running unit with load --replace', async () => {
    await world.run('start ./a.service');
    world.write('a.service', '/bin/b');

    const ran = await world.run('load --replace ./a.service');

    expect([ran.code, ran.stderr]).toEqual([0, '']);
    expect(await world.textOf('a.service')).toContain('/bin/b');
    expect(await world.targetOf('a.service')).toBe('loaded');
  });

  it('does not replace or stop a running unit with submit --replace', async () => {
    await world.run('start ./a.service');
    world.write('a.service', '/bin/b');

    const ran = await world.run('submit --replace ./a.service');

    expect(ran.code).toBe(0);
    expect(ran.stderr).toContain("can not replace Unit(a.service) in state 'launched'");
    await world.agent.rest();
    expect(world.agent.deeds).toEqual(['start a.service']);
  });

  it('reports that there is nothing to replace when the file is unchanged', async () => {
    await world.run('submit ./a.service');

    const ran = await world.run('submit --replace ./a.service');

    expect(ran.stdout).toBe('Found same Unit(a.service) in Registry, nothing to do\n');
  });
});

describe('a unit that is already in the cluster', () => {
  it('starts even if its local file is invalid, and is not replaced by that file', async () => {
    await world.run('submit ./a.service');
    writeFileSync(join(world.folder, 'a.service'), '[Service\n');

    const ran = await world.run('start ./a.service');

    expect(ran.code).toBe(0);
    expect(ran.stderr).toContain('WARNING: ');
    expect((await world.run('start --replace ./a.service')).code).toBe(1);
    expect(await world.textOf('a.service')).toContain('/bin/a');
  });

  it('is not replaced without a local file', async () => {
    await world.run('submit ./a.service');

    const ran = await world.run('start --replace a');

    expect(ran.code).toBe(1);
    expect(ran.stderr).toBe('there is no file to replace Unit(a.service) with\n');
  });
});

describe('a template instance', () => {
  it('uses the template file next to it, or the template in the cluster', async () => {
    world.write('w@.service', '/bin/w %i');
    await world.run('submit ./w@1.service ./w@.service');
    await world.run('submit w@2');

    expect(await world.textOf('w@1.service')).toContain('/bin/w %i');
    expect(await world.textOf('w@2.service')).toContain('/bin/w %i');
    expect((await world.run('start w@')).stderr).toContain('cannot activate template "w@.service"');
  });

  it("uses the cluster's template when the local template differs", async () => {
    world.write('w@.service', '/bin/w');
    await world.run('submit ./w@.service');
    world.write('w@.service', '/bin/v');

    const ran = await world.run('submit ./w@1.service');

    expect([ran.code, ran.stdout]).toEqual([0, 'Unit w@1.service inactive\n']);
    expect(ran.stderr).toContain('differs from local template unit file');
    expect(await world.textOf('w@1.service')).toContain('/bin/w');
  });

  it('prefers its own file to any template', async () => {
    world.write('w@.service', '/bin/w');
    await world.run('submit ./w@.service');
    world.write('w@1.service', '/bin/own');

    const ran = await world.run('submit ./w@1.service');

    expect([ran.code, ran.stderr]).toEqual([0, '']);
    expect(await world.textOf('w@1.service')).toContain('/bin/own');
  });
});

it('submits no unit when one of the files is invalid', async () => {
  world.write('b.service', '/bin/b', '[X-Fleet]\nMachineMetadata=x\n');

  const ran = await world.run('submit ./a.service ./b.service ./c.foo.service c!');

  expect(ran).toMatchObject({ code: 1, stdout: '' });
  expect(ran.stderr.split('\n')).toEqual([
    'Unit b.service: [X-Fleet] MachineMetadata= must be KEY=VALUE, but is "x"',
    'unable to find Unit(c.foo.service) in Registry or on filesystem',
    `"c!" is not a valid unit name: invalid character '!' in unit name`,
    '',
  ]);
  expect(await world.textOf('a.service')).toBeUndefined();
});

it('warns about unknown [X-Fleet] requirements', async () => {
  world.write('b.service', '/bin/b', '[X-Fleet]\nFoo=x\n');

  const { stderr } = await world.run('submit ./b.service');

  expect(stderr).toContain('unrecognized requirement in [X-Fleet] section: "Foo"');
});

it('accepts other unit types by their file extension', async () => {
  world.write('b.target', '/bin/b');

  expect((await world.run('submit ./b.target')).stdout).toBe('Unit b.target inactive\n');
});
