// Common mistakes in unit files. A mistake that systemd only warns about must not fail the unit
// here either.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { fakeNode } from '../test-node.js';

const unitPath = '/etc/systemd/system/a.service';

function nodeWithUnitText(text: string) {
  const node = fakeNode({ 'a.service': text });
  const warnings = () => node.supervisor.units().find(({ name }) => name === 'a.service')?.warnings;
  return Object.assign(node, { warnings });
}

describe('units with ignored lines', () => {
  it.each([
    [
      'a missing line continuation',
      '[Service]\nExecStart=/a\n  --level=2\n',
      `${unitPath}:3: "--level=2" is ignored: it is not an option. The previous line may be missing a trailing \\`,
    ],
    [
      'a lowercase section name',
      '[unit]\nDescription=x\nAfter=b.service\n[Service]\nExecStart=/a\n',
      `${unitPath}:2: [unit] and all its options are ignored: it should be [Unit]`,
    ],
    [
      'a section of another unit type',
      '[Service]\nExecStart=/a\n[Socket]\nListenStream=1\n',
      `${unitPath}:4: [Socket] and all its options are ignored: a service has no such section`,
    ],
    [
      'a section named after an Object.prototype property',
      '[Service]\nExecStart=/a\n[constructor]\nA=1\n',
      `${unitPath}:4: [constructor] and all its options are ignored: a service has no such section`,
    ],
    [
      'comma-separated unit names',
      '[Unit]\nRequires=b.service,c.service\n[Service]\nExecStart=/a\n',
      `${unitPath}:2: "b.service,c.service" in Requires= is ignored: it is not a valid unit name. Separate names with spaces`,
    ],
    [
      'an unknown condition',
      '[Unit]\nConditionMoonPhase=full\n[Service]\nExecStart=/a\n',
      `${unitPath}:2: ConditionMoonPhase= is ignored: systemd has no such condition`,
    ],
  ])('starts a unit with %s, and reports a warning', async (_title, text, warning) => {
    await using node = nodeWithUnitText(text);

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.processes.events).toEqual(['start /a']);
    expect(node.warnings()).toEqual([warning]);
  });
});

describe('conditions', () => {
  it('checks a system path on the host if the node does not have it', async () => {
    await using node = nodeWithUnitText(
      '[Unit]\nConditionFileIsExecutable=/bin/sh\n[Service]\nExecStart=/a\n',
    );

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.warnings()).toBeUndefined();
  });

  it("skips a user's unit with an unmet condition, and reports the path and the line", async () => {
    await using node = nodeWithUnitText(
      '[Unit]\nConditionPathExists=/etc/%p\n[Service]\nExecStart=/a\n',
    );

    expect(await node.supervisor.start('a.service')).toBe('skipped');
    expect(node.reasonOf('a.service')).toBe(
      `/etc/a is not there, so ConditionPathExists= is not met (${unitPath}:2)`,
    );
  });

  it('reports an unmet condition of a built-in unit as an unavailable component', async () => {
    await using node = nodeWithUnitText('');
    const text = '[Unit]\nConditionPathExists=/usr/bin/b\n[Service]\nExecStart=/usr/bin/b\n';
    node.writeFile('usr/lib/systemd/system/b.service', text);

    expect(await node.supervisor.start('b.service')).toBe('skipped');
    expect(node.reasonOf('b.service')).toBe(
      '/usr/bin/b is not there: this component is not available on the node',
    );
  });

  it('starts a unit even if a unit that it requires is skipped by a condition', async () => {
    await using node = nodeWithUnitText(
      '[Unit]\nRequires=b.service\nAfter=b.service\n[Service]\nExecStart=/a\n',
    );
    node.writeUnit('b.service', '[Unit]\nConditionPathExists=/none\n[Service]\nExecStart=/b\n');

    expect(await node.supervisor.start('a.service')).toBe('done');
    expect(node.stateOf('b.service')).toBe('skipped');
  });
});

it('reports a misspelled ExecStart= in the failure reason, but not again as a warning', async () => {
  await using node = nodeWithUnitText('[Service]\nExecStrat=/a\nFoo=1\n');

  expect(await node.supervisor.start('a.service')).toBe('failed');
  expect(node.reasonOf('a.service')).toMatch(/nothing to start\. .*:2: ExecStrat= .* is ignored/);
  expect(node.warnings()).toEqual([expect.stringMatching(/:3: Foo= .* is ignored/)]);
});

it('reports an unclosed quote on the line where it opens', async () => {
  await using node = nodeWithUnitText(
    '[Service]\nExecStart=/bin/sh -c "while true; do\n  a=1\n  done"\n',
  );

  expect(await node.supervisor.start('a.service')).toBe('failed');
  expect(node.reasonOf('a.service')).toBe(
    `${unitPath}:2: a quote in ExecStart= is never closed (to continue a value on the next line, end the line with \\): /bin/sh -c "while true; do`,
  );
});

it('reads files with UTF-16, a BOM or CRLF, and fails on invalid UTF-8', async () => {
  await using node = nodeWithUnitText('');
  const unit = '\ufeff[Service]\r\nEnvironmentFile=/etc/names\r\nExecStart=/a ${X}\r\n';
  writeFileSync(join(node.path, unitPath), Buffer.from(unit, 'utf16le'));
  writeFileSync(join(node.path, 'etc/names'), '\ufeffX=1\r\n');
  writeFileSync(
    join(node.path, dirname(unitPath), 'b.service'),
    Buffer.from('[Unit]\n# \xe9\n', 'latin1'),
  );

  expect(await node.supervisor.start('a.service')).toBe('done');
  expect(node.processes.events).toEqual(['start /a 1']);
  expect(await node.supervisor.start('b.service')).toBe('failed');
  expect(node.reasonOf('b.service')).toMatch(/^\/etc\/systemd\/system\/b\.service: .*2/);
});

it('fails only the affected unit if its file is a directory or a symlink loop', async () => {
  await using node = nodeWithUnitText(
    '[Unit]\nWants=directory.service loop.service\n[Service]\nExecStart=/a\n',
  );
  mkdirSync(join(node.path, dirname(unitPath), 'directory.service'));
  symlinkSync('loop.service', join(node.path, dirname(unitPath), 'loop.service'));

  expect(await node.supervisor.start('a.service')).toBe('done');
  expect(await node.supervisor.start('directory.service')).toBe('failed');
  expect(await node.supervisor.start('loop.service')).toBe('failed');
  expect(node.reasonOf('directory.service')).toMatch(/^directory\.service cannot be read: EISDIR/);
  expect(node.reasonOf('loop.service')).toMatch(/more than 40 symbolic links$/);
});
