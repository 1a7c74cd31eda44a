// Tests user-data scripts, which are stored and, on a real machine, started with systemd.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { fakeMachine, runProgram } from '../support/program.js';
import { writeFileIn, temporaryDir, readFileIn, dumpTree } from '../support/temporary-dir.js';

const script = '#!/bin/sh\r\necho $private_ipv4 >/run/address\r\n';
const environment = { COREOS_PRIVATE_IPV4: '10.0.0.1' };

describe('scripts on a machine', () => {
  it('stores the script and starts it as a transient unit', async () => {
    using dir = temporaryDir();
    const file = writeFileIn(dir.path, 'user-data', script);
    mkdirSync(join(dir.path, 'usr/share/coreos'), { recursive: true });
    const machine = fakeMachine(dir.path);

    const { code, stderr } = await runProgram([`-from-file=${file}`], environment, machine);

    expect(code).toBe(0);
    const unit = readFileIn(dir.path, 'var/lib/coreos-cloudinit/scripts/unit-name');
    expect(unit).toMatch(/^coreos-cloudinit-\d+\.service$/);
    expect(stderr).toContain(`Creating transient systemd unit '${unit}'\n`);
    expect(machine.commands).toHaveLength(1);
    const [, path = ''] =
      /^systemd-run --unit=(?:\S+) --description=Unit .* \/bin\/bash (\S+)$/.exec(
        machine.commands[0]!,
      ) ?? [];
    expect(readFileIn(dir.path, path)).toBe('#!/bin/sh\necho 10.0.0.1 >/run/address\n');
  });

  it('exits with 1 if systemd cannot start the script', async () => {
    using dir = temporaryDir();
    const file = writeFileIn(dir.path, 'user-data', script);
    mkdirSync(join(dir.path, 'usr/share/coreos'), { recursive: true });
    const output = 'Failed to connect to bus: No such file or directory\n';
    const machine = fakeMachine(dir.path, () => ({ code: 1, output }));

    const args = [`-from-file=${file}`, '-workspace=/srv/w', '-ignore-failure'];
    const { code, stderr } = await runProgram(args, {}, machine);

    expect(code).toBe(1);
    expect(stderr).toMatch(
      /Failed to run script: starting coreos-cloudinit-\d+\.service failed: Failed to/,
    );
    expect(dumpTree(dir.path)).toContain('/srv/w/scripts/unit-name 644\ncoreos-cloudinit-');
  });
});

it('stores a script under -root, and logs how to run it', async () => {
  using dir = temporaryDir();
  const file = writeFileIn(dir.path, 'user-data', script);
  const root = join(dir.path, 'root');
  const args = [`-from-file=${file}`, `-root=${root}`];

  const { code, stderr } = await runProgram(args, environment);
  const tree = dumpTree(root);
  await runProgram(args, environment);

  expect(code).toBe(0);
  const [, path = ''] =
    /On the machine, run: \/bin\/bash (\/var\/lib\/coreos-cloudinit\/scripts\/\d+)\n/.exec(
      stderr,
    ) ?? [];
  expect(tree).toContain(`== ${path} 744\n#!/bin/sh\necho 10.0.0.1 >/run/address\n`);
  expect(dumpTree(root)).toBe(tree);
});
