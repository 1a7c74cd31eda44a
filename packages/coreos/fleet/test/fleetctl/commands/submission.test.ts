// Tests where a submitted unit's contents come from: the cluster, a local file or a template.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FleetctlFixture } from '../../support/fleetctl-fixture.js';
import { useStore } from '../../support/store.js';

const client = useStore();
let fixture: FleetctlFixture;

beforeEach(async () => {
  fixture = await FleetctlFixture.start(client());
  fixture.writeUnit('a.service', '/bin/a');
});
afterEach(() => fixture.close());

describe('a local file that differs from the cluster', () => {
  it.each([
    ['submit', 'inactive'],
    ['load', 'loaded'],
    ['start', 'launched'],
    ['restart', 'inactive'],
  ])('only triggers a warning in %s without --replace', async (command, state) => {
    await fixture.run('submit ./a.service');
    fixture.writeUnit('a.service', '/bin/b');

    const result = await fixture.run(`${command} ./a.service`);

    const detail = `differs from local unit file ${join(fixture.dir, 'a.service')}`;
    expect(result.stderr).toContain(`WARNING: Unit a.service in registry ${detail}. Add --replace`);
    expect(result.code).toBe(0);
    expect(await fixture.textOf('a.service')).toContain('/bin/a');
    expect(await fixture.targetStateOf('a.service')).toBe(state);
  });

  it('replaces a running unit with start --replace', async () => {
    await fixture.run('start ./a.service');
    fixture.writeUnit('a.service', '/bin/b');

    const result = await fixture.run('start --replace ./a.service');

    expect([result.code, result.stderr]).toEqual([0, '']);
    expect(await fixture.textOf('a.service')).toContain('/bin/b');
  });

  it('replaces and stops a running unit with load --replace', async () => {
    await fixture.run('start ./a.service');
    fixture.writeUnit('a.service', '/bin/b');

    const result = await fixture.run('load --replace ./a.service');

    expect([result.code, result.stderr]).toEqual([0, '']);
    expect(await fixture.textOf('a.service')).toContain('/bin/b');
    expect(await fixture.targetStateOf('a.service')).toBe('loaded');
  });

  it('does not replace or stop a running unit with submit --replace', async () => {
    await fixture.run('start ./a.service');
    fixture.writeUnit('a.service', '/bin/b');

    const result = await fixture.run('submit --replace ./a.service');

    expect(result.code).toBe(0);
    expect(result.stderr).toContain("can not replace Unit(a.service) in state 'launched'");
    await fixture.agent.waitUntilIdle();
    expect(fixture.agent.actions).toEqual(['start a.service']);
  });

  it('reports that there is nothing to replace when the file is unchanged', async () => {
    await fixture.run('submit ./a.service');

    const result = await fixture.run('submit --replace ./a.service');

    expect(result.stdout).toBe('Found same Unit(a.service) in Registry, nothing to do\n');
  });
});

describe('a unit that is already in the cluster', () => {
  it('is not affected by an invalid local file', async () => {
    await fixture.run('submit ./a.service');
    writeFileSync(join(fixture.dir, 'a.service'), '[Service\n');

    const result = await fixture.run('start ./a.service');

    expect(result.code).toBe(0);
    expect(result.stderr).toContain('WARNING: ');
    expect((await fixture.run('start --replace ./a.service')).code).toBe(1);
    expect(await fixture.textOf('a.service')).toContain('/bin/a');
  });

  it('is not replaced without a local file', async () => {
    await fixture.run('submit ./a.service');

    const result = await fixture.run('start --replace a');

    expect(result.code).toBe(1);
    expect(result.stderr).toBe('there is no file to replace Unit(a.service) with\n');
  });
});

describe('a template instance', () => {
  it('is created from a template in the same directory or in the cluster', async () => {
    fixture.writeUnit('w@.service', '/bin/w %i');
    await fixture.run('submit ./w@1.service ./w@.service');
    await fixture.run('submit w@2');

    expect(await fixture.textOf('w@1.service')).toContain('/bin/w %i');
    expect(await fixture.textOf('w@2.service')).toContain('/bin/w %i');
    expect((await fixture.run('start w@')).stderr).toContain(
      'cannot activate template "w@.service"',
    );
  });

  it("uses the cluster's template when the local template differs", async () => {
    fixture.writeUnit('w@.service', '/bin/w');
    await fixture.run('submit ./w@.service');
    fixture.writeUnit('w@.service', '/bin/v');

    const result = await fixture.run('submit ./w@1.service');

    expect([result.code, result.stdout]).toEqual([0, 'Unit w@1.service inactive\n']);
    expect(result.stderr).toContain('differs from local template unit file');
    expect(await fixture.textOf('w@1.service')).toContain('/bin/w');
  });

  it('prefers its own file to any template', async () => {
    fixture.writeUnit('w@.service', '/bin/w');
    await fixture.run('submit ./w@.service');
    fixture.writeUnit('w@1.service', '/bin/own');

    const result = await fixture.run('submit ./w@1.service');

    expect([result.code, result.stderr]).toEqual([0, '']);
    expect(await fixture.textOf('w@1.service')).toContain('/bin/own');
  });
});

it('submits no unit when one of the files is invalid', async () => {
  fixture.writeUnit('b.service', '/bin/b', '[X-Fleet]\nMachineMetadata=x\n');

  const result = await fixture.run('submit ./a.service ./b.service ./c.foo.service c!');

  expect(result).toMatchObject({ code: 1, stdout: '' });
  expect(result.stderr.split('\n')).toEqual([
    'Unit b.service: [X-Fleet] MachineMetadata= must be KEY=VALUE, but is "x"',
    'unable to find Unit(c.foo.service) in Registry or on filesystem',
    `"c!" is not a valid unit name: invalid character '!' in unit name`,
    '',
  ]);
  expect(await fixture.textOf('a.service')).toBeUndefined();
});

it('warns about unknown [X-Fleet] requirements', async () => {
  fixture.writeUnit('b.service', '/bin/b', '[X-Fleet]\nFoo=x\n');

  const { stderr } = await fixture.run('submit ./b.service');

  expect(stderr).toContain('unrecognized requirement in [X-Fleet] section: "Foo"');
});

it('accepts other unit types by their file extension', async () => {
  fixture.writeUnit('b.target', '/bin/b');

  expect((await fixture.run('submit ./b.target')).stdout).toBe('Unit b.target inactive\n');
});
