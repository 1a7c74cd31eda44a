// Tests the machine target, with a temporary directory as its root and a fake that records the
// commands it runs.
import { chmodSync, lstatSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProgramResult } from '@corral/units';
import { describe, expect, it } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import type { ApplyReport } from '../../src/apply/apply.js';
import { createMachineTarget } from '../../src/apply/machine-target.js';
import { planCloudConfig } from '../../src/apply/plan.js';
import { parseBody } from '../support/cloud-config.js';
import { writeFileIn, temporaryDir, readFileIn } from '../support/temporary-dir.js';

/**
 * Applies the cloud-config `body` with fake commands. A command succeeds unless its command line
 * starts with a key of `results`, in which case it gets that result.
 */
async function apply(
  body: string,
  results: Readonly<Record<string, ProgramResult>> = {},
  root?: string,
) {
  using dir = temporaryDir();
  const { config } = parseBody(body);
  const commands: string[] = [];
  const inputs: (string | undefined)[] = [];
  const logLines: string[] = [];
  const target = createMachineTarget({
    root: root ?? dir.path,
    hostname: () => 'now',
    run: (program, args, options) => {
      const line = [program, ...args].join(' ');
      commands.push(line);
      inputs.push(options?.input);
      const key = Object.keys(results).find((prefix) => line.startsWith(prefix));
      return Promise.resolve(results[key ?? ''] ?? { code: 0, output: '' });
    },
  });
  let report: ApplyReport | undefined;
  let error: string | undefined;
  try {
    const steps = planCloudConfig(config, {});
    report = await applyPlan(steps, target, { onLine: (line) => logLines.push(line) });
  } catch (caught) {
    error = (caught as Error).message;
  }
  return { commands, inputs, report, error, logLines };
}

const configThatStarts = (unit: string): string =>
  `coreos: {units: [{name: ${unit}, command: start}]}\n`;

describe('hostname', () => {
  it("sets the kernel's hostname and writes /etc/hostname", async () => {
    using dir = temporaryDir();

    const { commands } = await apply('hostname: core-01\n', {}, dir.path);

    expect(commands).toEqual(['hostname -- core-01']);
    expect(readFileIn(dir.path, 'etc/hostname')).toBe('core-01\n');
  });

  it('does not set an unchanged hostname, which would fail in a container', async () => {
    const { commands, report } = await apply('hostname: now\n');

    expect(commands).toEqual([]);
    expect(report?.lines).toEqual(['Set hostname to now']);
  });

  it("writes the kernel's hostname to /etc/hosts", async () => {
    using dir = temporaryDir();

    await apply('manage_etc_hosts: localhost\n', {}, dir.path);

    expect(readFileIn(dir.path, 'etc/hosts')).toBe('127.0.0.1 now\n');
  });

  it('aborts if the hostname cannot be set', async () => {
    const permissionDenied = { code: 1, output: 'hostname: you must be root\n' };

    const { error } = await apply('hostname: n\nwrite_files: [{path: /a}]\n', {
      hostname: permissionDenied,
    });

    expect(error).toBe('setting the host name to n failed: hostname: you must be root');
  });
});

describe('units', () => {
  it('enables the units, reloads systemd once, then runs their commands in order', async () => {
    const units =
      'coreos:\n  units:\n' +
      '    - {name: a.service, enable: true, content: "[Service]", command: start}\n' +
      '    - {name: b.socket, enable: true, runtime: true, command: restart}\n';

    const { commands, logLines } = await apply(units);

    expect(commands).toEqual([
      'systemctl --no-reload --quiet --force enable -- a.service',
      'systemctl --no-reload --quiet --force --runtime enable -- b.socket',
      'systemctl daemon-reload',
      'systemctl start -- a.service',
      'systemctl restart -- b.socket',
    ]);
    expect(logLines.slice(-4)).toEqual([
      `Calling unit command "start" on "a.service"'`,
      'Result of "start" on "a.service": done',
      `Calling unit command "restart" on "b.socket"'`,
      'Result of "restart" on "b.socket": done',
    ]);
  });

  it('skips daemon-reload if no unit file has changed since systemd started', async () => {
    using dir = temporaryDir();
    const body = 'coreos: {units: [{name: a.service, content: "[Service]", command: start}]}\n';
    const socket = writeFileIn(dir.path, 'run/systemd/private', '');
    const unitFile = join(dir.path, 'etc/systemd/system/a.service');
    const first = await apply(body, {}, dir.path);
    // Simulate a restart of systemd by touching its socket. File timestamps are coarse, so repeat
    // until the socket is newer than the unit file.
    do writeFileSync(socket, '');
    while (lstatSync(socket).ctimeMs <= lstatSync(unitFile).ctimeMs);

    const second = await apply(body, {}, dir.path);
    const changed = await apply(body.replace('[Service]', '[Unit]'), {}, dir.path);

    expect(first.commands).toEqual(['systemctl daemon-reload', 'systemctl start -- a.service']);
    expect(second.commands).toEqual(['systemctl start -- a.service']);
    expect(second.report?.lines).toEqual(first.report?.lines);
    expect(changed.commands).toEqual(first.commands);
  });

  it('reloads systemd if a drop-in was edited in place since systemd started', async () => {
    using dir = temporaryDir();
    const body = 'coreos: {units: [{name: b.service, content: "[Service]"}]}\n';
    await apply(body, {}, dir.path);
    const dropIn = writeFileIn(dir.path, 'etc/systemd/system/a.service.d/1.conf', '');
    const socket = writeFileIn(dir.path, 'run/systemd/private', '');
    while (lstatSync(socket).ctimeMs <= lstatSync(dropIn).ctimeMs) writeFileSync(socket, '');
    writeFileSync(dropIn, '[Unit]');

    expect((await apply(body, {}, dir.path)).commands).toEqual(['systemctl daemon-reload']);
  });

  it.each([
    ['failed', 'Job for a.service failed because the control process exited with error code.\n'],
    ['dependency', "A dependency job for a.service failed. See 'journalctl -xe' for details.\n"],
    ['canceled', 'Job for a.service canceled.\n'],
    ['timeout', 'Job for a.service timed out.\n'],
  ])('continues with the next unit after a systemd job ends as %s', async (result, output) => {
    const body =
      'coreos: {units: [{name: a.service, command: start}, {name: b.service, command: start}]}\n';

    const { report } = await apply(body, { 'systemctl start -- a.service': { code: 1, output } });

    expect(report?.lines).toEqual([
      `Result of "start" on "a.service": ${result}`,
      'Result of "start" on "b.service": done',
    ]);
  });

  it.each([
    [5, 'Failed to start a.service: Unit a.service not found.\n'],
    [1, 'Failed to start a.service: Unit a.service is masked.\n'],
  ])('aborts if systemd cannot queue the start job (exit code %d)', async (code, output) => {
    const { error } = await apply(configThatStarts('a.service'), {
      'systemctl start': { code, output },
    });

    expect(error).toBe(`"start" on "a.service" failed: ${output.trim()}`);
  });

  it('aborts if daemon-reload fails', async () => {
    const output = 'Failed to reload daemon: Connection timed out\n';

    const { error } = await apply('coreos: {units: [{name: a.service, content: "[Service]"}]}\n', {
      'systemctl daemon-reload': { code: 1, output },
    });

    expect(error).toBe(`systemd daemon-reload failed: ${output.trim()}`);
  });

  it('reports a problem but does not abort if a unit cannot be enabled', async () => {
    const output = 'Failed to enable unit: Unit file a.service does not exist.\n';

    const { report } = await apply('coreos: {units: [{name: a.service, enable: true}]}\n', {
      'systemctl --no-reload': { code: 1, output },
    });

    expect(report?.problems).toEqual([`a.service is not enabled: ${output.trim()}`]);
  });
});

describe('users', () => {
  const userWithAllFields =
    'users:\n  - name: elroy\n    passwd: $6$x\n    gecos: Elroy J\n    homedir: /home/e\n' +
    '    no_create_home: true\n    primary_group: users\n    groups: [sudo, docker]\n' +
    '    no_user_group: true\n    system: true\n    no_log_init: true\n    shell: /bin/sh\n';

  it('runs useradd with the same arguments as the original coreos-cloudinit', async () => {
    const { commands } = await apply(userWithAllFields, { 'id -u': { code: 1, output: '' } });

    expect(commands).toEqual([
      'id -u -- elroy',
      '/usr/sbin/useradd --password $6$x --comment Elroy J --home-dir /home/e --no-create-home ' +
        '--gid users --groups sudo,docker --no-user-group --system --no-log-init ' +
        '--shell /bin/sh -- elroy',
    ]);
  });

  it('creates a user that has only a name with a locked password, a home and bash', async () => {
    const { commands, logLines } = await apply('users: [{name: e}]\n', {
      'id -u': { code: 1, output: '' },
    });

    expect(commands[1]).toBe('/usr/sbin/useradd --password * --create-home --shell /bin/bash -- e');
    expect(logLines).toEqual(["Creating user 'e'"]);
  });

  it('passes a single group to useradd', async () => {
    const { commands } = await apply('users: [{name: e, groups: [sudo]}]\n', {
      'id -u': { code: 1, output: '' },
    });

    expect(commands[1]).toContain(' --groups sudo ');
  });

  it('keeps the password of an existing user if the config has none', async () => {
    expect((await apply('users: [{name: e}]\n')).commands).toEqual(['id -u -- e']);
  });

  it('aborts if chpasswd fails', async () => {
    const { error } = await apply(userWithAllFields, {
      '/usr/sbin/chpasswd': { code: 1, output: 'locked\n' },
    });

    expect(error).toBe("setting the password of user 'elroy' failed: locked");
  });

  it('stores SSH keys under sshKeyName', async () => {
    using dir = temporaryDir();

    await createMachineTarget({ root: dir.path, sshKeyName: 'mine' }).authorizeKeys('core', ['k']);

    expect(readFileIn(dir.path, 'home/core/.ssh/authorized_keys.d/mine')).toBe('k\n');
  });

  it('only sets the password of an existing user, and passes it on stdin', async () => {
    const { commands, inputs, report } = await apply(userWithAllFields);

    expect(commands).toEqual(['id -u -- elroy', '/usr/sbin/chpasswd -e']);
    expect(inputs[1]).toBe('elroy:$6$x');
    expect(report?.lines).toEqual(["User 'elroy' exists, ignoring creation-time fields"]);
  });

  it("rejects a password with a newline, which could set another user's password", async () => {
    const body = 'users:\n  - name: elroy\n    passwd: "a\\nroot:b"\n';

    const { error, commands } = await apply(body);

    expect(error).toContain('invalid passwd');
    expect(commands).toEqual([]);
  });

  it('aborts with the reason and the config line if useradd fails', async () => {
    const output = "useradd: group 'no' does not exist\n";

    const { error } = await apply('users: [{name: e, groups: [no]}]\n', {
      'id -u': { code: 1, output: '' },
      '/usr/sbin/useradd': { code: 6, output },
    });

    expect(error).toBe(`line 2: creating user 'e' failed: ${output.trim()}`);
  });

  it.runIf(process.getuid?.() === 0)('makes the user the owner of the SSH key files', async () => {
    using dir = temporaryDir();
    writeFileIn(dir.path, 'etc/passwd', 'core:x:500:501::/home/core:/bin/bash\n');
    chmodSync(dir.path, 0o755);

    await apply('ssh_authorized_keys: [ssh-rsa x]\n', {}, dir.path);

    for (const path of ['.ssh', '.ssh/authorized_keys', '.ssh/authorized_keys.d']) {
      const { uid, gid } = lstatSync(join(dir.path, 'home/core', path));
      expect([path, uid, gid]).toEqual([path, 500, 501]);
    }
  });
});
