// Tests `systemctlUnitManager` against output recorded from systemd 252. The container tests use a
// real systemd.
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemctlUnitManager } from '../../src/manager/systemctl.js';
import { runProgram } from '../../src/processes/run-program.js';
import type { ProgramResult } from '../../src/processes/run-program.js';

const showOutput = `MainPID=91
Result=success
Id=real.service
Description=Sleeps = rests
LoadState=loaded
ActiveState=active
SubState=running
FragmentPath=/run/systemd/system/real.service
InactiveExitTimestamp=@1797763239
ActiveEnterTimestamp=@1797763240
ActiveExitTimestamp=
InactiveEnterTimestamp=

Id=local-fs.target
Description=Local File Systems
LoadState=loaded
ActiveState=inactive
SubState=dead
FragmentPath=/lib/systemd/system/local-fs.target
InactiveExitTimestamp=
ActiveEnterTimestamp=
ActiveExitTimestamp=
InactiveEnterTimestamp=
`;

const showResults = {
  'systemctl --all': { code: 0, output: showOutput },
  'readlink -m -- /run/systemd/system/real.service': {
    code: 0,
    output: '/run/fleet/units/real.service\n',
  },
};

/**
 * Creates a unit manager with a fake systemctl. `results` maps command line prefixes to canned
 * results, and all other commands succeed.
 */
function fakeSystemctl(results: Readonly<Record<string, ProgramResult>>) {
  const commands: string[] = [];
  const units = systemctlUnitManager((program, args) => {
    const line = [program, ...args].join(' ');
    commands.push(line);
    const key = Object.keys(results).find((prefix) => line.startsWith(prefix));
    return Promise.resolve(results[key ?? ''] ?? { code: 0, output: '' });
  });
  return { commands, units };
}

describe('the systemctl unit manager', () => {
  it('reports an alias under the requested name instead of the real one', async () => {
    const { units } = fakeSystemctl(showResults);

    expect(await units.states(['alias.service', 'local-fs.target'])).toEqual([
      {
        name: 'alias.service',
        loadState: 'loaded',
        activeState: 'active',
        subState: 'running',
        result: 'success',
        description: 'Sleeps = rests',
        mainPid: 91,
        fragmentPath: expect.any(String) as string,
        since: 1_797_763_240_000,
      },
      expect.objectContaining({ name: 'local-fs.target', mainPid: undefined, since: undefined }),
    ]);
  });

  it('reports the file of a loaded unit, for which systemd reports the link', async () => {
    const { units } = fakeSystemctl(showResults);

    expect((await units.states()).map(({ fragmentPath }) => fragmentPath)).toEqual([
      '/run/fleet/units/real.service',
      '/lib/systemd/system/local-fs.target',
    ]);
  });

  it('writes a loaded unit to a world-readable file', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-units-'));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const units = systemctlUnitManager((program, args, options) =>
      program === 'systemctl'
        ? Promise.resolve({ code: 0, output: '' })
        : runProgram(
            program,
            args.map((arg) => arg.replace(/^\/run/, dir)),
            options,
          ),
    );

    await units.load('a.service', '[Service]\nExecStart=/bin/true\n');
    await units.load('a.service', '[Service]\nExecStart=/bin/false\n');

    const file = join(dir, 'fleet/units/a.service');
    expect(readFileSync(file, 'utf8')).toBe('[Service]\nExecStart=/bin/false\n');
    expect(statSync(file).mode & 0o777).toBe(0o644);
  });

  it('rejects a glob pattern as a unit name without running systemctl', async () => {
    const { commands, units } = fakeSystemctl({});

    await expect(units.stop('*.service')).rejects.toMatchObject({ code: 'E_UNIT_NAME' });

    expect(commands).toEqual([]);
  });

  it('does not remove the unit file if unload fails to stop the unit', async () => {
    const output = 'Job for a.service canceled.\n';
    const { commands, units } = fakeSystemctl({ 'systemctl stop': { code: 1, output } });

    await expect(units.unload('a.service')).rejects.toMatchObject({
      code: 'E_UNIT_MANAGER',
      message: 'Job for a.service canceled.',
    });

    expect(commands).toEqual([
      'rm -f -- /run/fleet/startable/a.service',
      'systemctl stop -- a.service',
    ]);
  });
});
