// The output and exit codes of a node's systemctl and journalctl.
import { appendFileSync, mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { formatDropNotice, recordWriteTime, rotateLog, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { managerContractTests } from '@corral/units/testing';
import { describe, expect, it } from 'vitest';
import { systemctlUnitManager } from '../../src/manager/systemctl.js';
import type { ProgramRunner } from '../../src/processes/run-program.js';
import { runJournalctl } from '../../src/programs/journalctl/run.js';
import type { ProgramContext } from '../../src/programs/program.js';
import { runSystemctl } from '../../src/programs/systemctl/run.js';
import { formatTimeAgo } from '../../src/programs/systemctl/times.js';
import { fakeNode, createTestNode } from '../test-node.js';
import type { TestNode } from '../test-node.js';

type RunResult = { readonly code: number; readonly out: string; readonly err: string };

/** Adds helpers to `node` that run systemctl and journalctl in-process. */
function withPrograms<T extends TestNode>(node: T, clock: Clock) {
  const createContext = (output: { out: string; err: string }): ProgramContext => ({
    control: node.control,
    hostname: 'n1',
    clock,
    stdout: (text) => void (output.out += text),
    stderr: (text) => void (output.err += text),
  });
  /** Runs `journalctl` if the line starts with that word, and otherwise `systemctl`. */
  const run = async (line: string): Promise<RunResult> => {
    const output = { out: '', err: '' };
    const [first, ...rest] = line.split(' ');
    const code =
      first === 'journalctl'
        ? await runJournalctl(rest, createContext(output), new AbortController().signal)
        : await runSystemctl([first ?? '', ...rest], createContext(output));
    return { code, ...output };
  };
  return Object.assign(node, { createContext, run });
}

function nodeWithPrograms() {
  const node = fakeNode();
  return withPrograms(node, node.clock);
}

const installSection = '[Install]\nWantedBy=multi-user.target\n';

describe('systemctl on a node', () => {
  it.each(managerContractTests)(
    'passes the UnitManager contract through systemctlUnitManager: $name',
    async ({ check }) => {
      await using node = withPrograms(createTestNode(), systemClock);
      // `systemctlUnitManager` also runs scripts to write and remove unit files, so emulate those.
      const run: ProgramRunner = async (program, args, { input } = {}) => {
        const hostPath = join(node.path, args[3] ?? '');
        if (input !== undefined) {
          mkdirSync(dirname(hostPath), { recursive: true });
          writeFileSync(hostPath, input);
        } else if (program === 'sh') rmSync(hostPath, { force: true });
        if (program !== 'systemctl') return { code: 0, output: '' };
        const output = { out: '', err: '' };
        const code = await runSystemctl(args, node.createContext(output));
        return { code, output: output.out + output.err };
      };

      await check(systemctlUnitManager(run));
    },
  );

  it.each([
    ['start none', 5, 'Failed to start none.service: Unit none.service not found.\n'],
    ['stop none', 5, 'Failed to stop none.service: Unit none.service not loaded.\n'],
    ['start masked', 1, 'Failed to start masked.service: Unit masked.service is masked.\n'],
    ['start none a', 5, 'Failed to start none.service: Unit none.service not found.\n'],
    [
      'start bad',
      1,
      'Job for bad.service failed because the control process exited with error code.\n' +
        'See "systemctl status bad.service" and "journalctl -xeu bad.service" for details.\n',
    ],
    ['start unmet', 0, ''],
    [
      'reload up',
      3,
      'Failed to reload up.service: Job type reload is not applicable for unit up.service.\n',
    ],
    ['reload a', 1, 'a.service is not active, cannot reload.\n'],
    ['status none', 4, 'Unit none.service could not be found.\n'],
    ['cat none', 1, 'No files found for none.service.\n'],
    [
      'is-enabled none',
      1,
      'Failed to get unit file state for none.service: No such file or directory\n',
    ],
    ['enable none', 1, 'Failed to enable unit: Unit file none.service does not exist.\n'],
    ['start', 1, 'Too few arguments.\n'],
    ['bogus', 1, 'Unknown command verb bogus.\n'],
    ['kexec', 1, 'systemctl: kexec requires systemd; use --runtime docker\n'],
    ['reboot now', 1, 'Too many arguments.\n'],
    ['--bogus', 1, "systemctl: Unknown option '--bogus'\n"],
  ])('runs "%s", exits with %i, and prints the expected stderr', async (line, code, err) => {
    await using node = nodeWithPrograms();
    node.writeUnit('a.service', '[Service]\nExecStart=/a\n');
    node.writeUnit('up.service', '[Service]\nExecStart=/up\n');
    node.writeUnit('masked.service', '');
    node.writeUnit('bad.service', '[Service]\nType=oneshot\nExecStart=/bad\n');
    node.writeUnit('unmet.service', '[Unit]\nConditionPathExists=/no\n[Service]\nExecStart=/a\n');
    node.processes.exitOnStart('/bad', { code: 3 });
    await node.supervisor.start('up.service');

    expect(await node.run(line)).toEqual({ code, out: '', err });
  });

  it('reboots and turns off the node', async () => {
    await using node = nodeWithPrograms();

    for (const line of ['reboot --force', 'poweroff', '-i halt']) {
      expect(await node.run(line)).toEqual({ code: 0, out: '', err: '' });
    }

    expect(node.powerRequests).toEqual(['reboot', 'turn off', 'turn off']);
  });

  it.each([
    ['is-active up', 0, 'active\n'],
    ['is-active bad none', 3, 'failed\ninactive\n'],
    ['is-active --quiet bad', 3, ''],
    ['is-failed up bad', 0, 'active\nfailed\n'],
    ['is-failed up', 1, 'active\n'],
    ['is-enabled up', 1, 'disabled\n'],
    ['is-enabled bad', 0, 'static\n'],
    ['show -p ActiveState,SubState up', 0, 'ActiveState=active\nSubState=running\n'],
    ['show -p Id --property=Result --value u*', 0, 'success\nup.service\n'],
    ['--failed --no-legend', 0, '● bad.service loaded failed failed bad.service\n'],
    ['list-units --plain --no-legend --state=running', 0, 'up.service loaded active running Up\n'],
    ['list-unit-files --no-legend', 0, 'bad.service static   -\nup.service  disabled enabled\n'],
    ['cat bad', 0, '# /etc/systemd/system/bad.service\n[Service]\nType=oneshot\nExecStart=/bad\n'],
  ])('runs "%s", exits with %i, and prints %j', async (line, code, out) => {
    await using node = nodeWithPrograms();
    node.writeUnit(
      'up.service',
      `[Unit]\nDescription=Up\n[Service]\nExecStart=/up\n${installSection}`,
    );
    node.writeUnit('bad.service', '[Service]\nType=oneshot\nExecStart=/bad\n');
    node.processes.exitOnStart('/bad', { code: 3 });
    await node.run('start up bad');

    expect(await node.run(line)).toEqual({ code, out, err: '' });
  });

  it("prints a unit's state, files and last log lines for the status command", async () => {
    await using node = nodeWithPrograms();
    node.writeUnit(
      'up.service',
      `[Unit]\nDescription=Up\n[Service]\nExecStart=/up\n${installSection}`,
    );
    node.writeFile('etc/systemd/system/up.service.d/10.conf', '[Service]\nNice=0\n');
    await node.run('start up');
    node.writeFile('logs/up.service.log', '{"time":"2026-01-02T03:04:05.000Z"}\nhello\n');
    await node.clock.advance(65_000);

    const { code, out } = await node.run('status -l up -n 1 --no-pager');

    expect(code).toBe(0);
    expect(out.replace(/since .*;/, 'since THEN;').replace(/PID: \d+/, 'PID: 1')).toBe(
      `● up.service - Up
     Loaded: loaded (/etc/systemd/system/up.service; disabled; preset: enabled)
    Drop-In: /etc/systemd/system/up.service.d
             └─10.conf
     Active: active (running) since THEN; 1min 5s ago
   Main PID: 1

${localTime('2026-01-02T03:04:05Z')} n1 up: hello
`,
    );
  });

  it.each(['status', 'is-active *', 'start a', 'list-units', 'reset-failed'])(
    'runs "%s" successfully after the boot requested an invalid unit name',
    async (line) => {
      await using node = nodeWithPrograms();
      node.writeUnit('a.service', '[Service]\nExecStart=/a\n');
      await node.supervisor.boot([
        { command: 'start', unit: 'a.service' },
        { command: 'start', unit: 'web' },
      ]);

      expect(await node.run(line)).toMatchObject({ code: 0, err: '' });
    },
  );

  it('finds a service with a dot in its name', async () => {
    await using node = nodeWithPrograms();
    node.writeUnit('my.app.service', '[Service]\n');

    expect((await node.run('cat my.app')).out).toBe(
      '# /etc/systemd/system/my.app.service\n[Service]\n',
    );
  });

  it('starts a unit with enable --now, and stops it with disable --now', async () => {
    await using node = nodeWithPrograms();
    node.writeUnit('up.service', `[Service]\nExecStart=/up\n${installSection}`);
    const link = '/etc/systemd/system/multi-user.target.wants/up.service';

    const enabled = await node.run('enable --now up');
    const disabled = await node.run('disable --now up');

    expect(enabled.err).toBe(`Created symlink ${link} → /etc/systemd/system/up.service.\n`);
    expect(disabled.err).toBe(`Removed "${link}".\n`);
    expect(node.processes.events).toEqual(['start /up', 'SIGTERM /up']);
  });

  it.each([
    [637, '637ms ago'],
    [59_999, '59s ago'],
    [3_700_000, '1h 1min ago'],
    [90_000_000, '1 day 1h ago'],
    [200_000_000, '2 days ago'],
  ])('formats %i ms as %s', (ms, text) => {
    expect(formatTimeAgo(ms)).toBe(text);
  });
});

/** Formats a time like `Jan 02 03:04:05` in the local time zone. */
function localTime(time: string): string {
  const [, month, day, , clock] = new Date(time).toString().split(' ');
  return `${month} ${day} ${clock}`;
}

describe('journalctl on a node', () => {
  const line = (second: number, msg: string): string =>
    `{"time":"2026-01-02T03:04:0${second}.000Z","level":"info","msg":"${msg}","pkg":"units"}\n`;

  it('merges the logs of several units in timestamp order', async () => {
    await using node = nodeWithPrograms();
    node.writeFile('logs/a.service.log', `${line(1, 'Started a.service.')}one\n`);
    node.writeFile(
      'logs/b.service.log',
      `${line(0, 'Started b.service.')}${line(2, 'Stopped b.service.')}`,
    );
    const time = localTime('2026-01-02T03:04:01Z');

    expect((await node.run('journalctl -o cat --no-pager')).out).toBe(
      'Started b.service.\nStarted a.service.\none\nStopped b.service.\n',
    );
    expect((await node.run('journalctl -xeu a')).out).toBe(
      `${time} n1 systemd[1]: Started a.service.\n${time} n1 a: one\n`,
    );
    expect((await node.run('journalctl -n 1 -u a -u b -o cat')).out).toBe('Stopped b.service.\n');
    expect((await node.run('journalctl -u c')).out).toBe('-- No entries --\n');
    const { out } = await node.run('journalctl --unit=a.service --lines=1 --output=json');
    expect(JSON.parse(out)).toMatchObject({
      __REALTIME_TIMESTAMP: String(Date.parse('2026-01-02T03:04:01Z') * 1000),
      _SYSTEMD_UNIT: 'a.service',
      MESSAGE: 'one',
    });
  });

  it.for(['', ' -n 3'])('merges plain lines by their write time in journalctl%s', async (flags) => {
    await using node = nodeWithPrograms();
    node.writeFile('logs/b.service.log', line(3, 'Started b.service.'));
    const path = join(node.path, 'logs/a.service.log');
    for (const [second, text] of [
      [1, line(1, 'Started a.service.')],
      [2, 'one\n'],
      [4, 'unterminated'],
    ] as const) {
      appendFileSync(path, text);
      const time = new Date(`2026-01-02T03:04:0${second}Z`);
      utimesSync(path, time, time);
      recordWriteTime(path);
    }

    const { out } = await node.run(`journalctl -o cat${flags}`);

    expect(out).toMatch(/one\nStarted b\.service\.\nunterminated\n$/);
  });

  it('prints a line unchanged if it only resembles a supervisor line', async () => {
    await using node = nodeWithPrograms();
    const lookalikeLine = '{"time":"2026-01-02T03:04:05.000Z","level":"info", oops,"pkg":"units"}';
    node.writeFile('logs/a.service.log', `${lookalikeLine}\n`);

    expect(await node.run('journalctl -u a -o cat')).toEqual({
      code: 0,
      out: `${lookalikeLine}\n`,
      err: '',
    });
  });

  it('prints the last lines of a large log in full, even if they are very long', async () => {
    await using node = nodeWithPrograms();
    const long = 'é'.repeat(40_000);
    node.writeFile('logs/a.service.log', `${'x\n'.repeat(200_000)}${long}\n${long}\nend`);

    expect((await node.run('journalctl -u a -n 3 -o cat')).out).toBe(`${long}\n${long}\nend\n`);
  });

  it('follows complete lines with -f, including those of units that appear later', async () => {
    await using node = nodeWithPrograms();
    node.writeFile('logs/a.service.log', 'one\ntwo');
    const controller = new AbortController();
    const output = { out: '', err: '' };
    const args = ['-f', '-n', '0', '-o', 'cat'];

    const following = runJournalctl(args, node.createContext(output), controller.signal);
    await node.clock.advance(200);
    node.writeFile('logs/a.service.log', 'one\ntwo, three\nfo');
    node.writeFile('logs/b.service.log', 'new\n');
    await node.clock.advance(200);
    await node.clock.advance(200);
    controller.abort();

    expect(await following).toBe(0);
    expect(output.out).toBe('two, three\nnew\n');
  });

  it('follows across rotations, and reports the lines that it has missed', async () => {
    await using node = nodeWithPrograms();
    const path = join(node.path, 'logs/a.service.log');
    node.writeFile('logs/a.service.log', 'one\ntw');
    const controller = new AbortController();
    const output = { out: '', err: '' };

    const args = ['-f', '-o', 'cat'];
    const following = runJournalctl(args, node.createContext(output), controller.signal);
    await node.clock.advance(200);
    appendFileSync(path, 'o\n');
    rotateLog(path, 4);
    appendFileSync(path, 'three\n');
    await node.clock.advance(200);
    appendFileSync(path, 'missed\nfive\n');
    rotateLog(path, 5);
    await node.clock.advance(200);
    controller.abort();
    await following;

    expect(output.out).toBe(`one\ntwo\nthree\n${formatDropNotice(7)}\nfive\n`);
  });

  it('prints the last lines from both sides of a rotation', async () => {
    await using node = nodeWithPrograms();
    const path = join(node.path, 'logs/a.service.log');
    node.writeFile('logs/a.service.log', 'one\ntwo\n');
    rotateLog(path, 4);
    appendFileSync(path, 'three\n');

    expect((await node.run('journalctl -n 2 -o cat')).out).toBe('two\nthree\n');
    expect((await node.run('journalctl -o cat')).out).toBe(`${formatDropNotice(4)}\ntwo\nthree\n`);
  });

  it('follows a large log in bounded chunks without reading any byte twice', async () => {
    await using node = nodeWithPrograms();
    const text = `${'a line of a log\n'.repeat(100_000)}begun`;
    node.writeFile('logs/a.service.log', text);
    const { logs } = node.control;
    const reads: number[] = [];
    const read: typeof logs.read = async (unit, from) => {
      const chunk = await logs.read(unit, from);
      reads.push(Buffer.from(chunk.bytes, 'base64').length);
      return chunk;
    };
    const controller = new AbortController();
    const chunks: string[] = [];
    const context = {
      ...node.createContext({ out: '', err: '' }),
      control: { ...node.control, logs: { ...logs, read } },
      stdout: (chunk: string) => void chunks.push(chunk),
    };

    const following = runJournalctl(['-f', '-n', 'all', '-o', 'cat'], context, controller.signal);
    for (let i = 0; i < 5; i += 1) await node.clock.advance(200);
    node.writeFile('logs/a.service.log', `${text} and ended\n`);
    await node.clock.advance(200);
    controller.abort();
    await following;

    const fullText = `${text} and ended\n`;
    expect(chunks.join('')).toBe(fullText);
    expect(Math.max(...chunks.map((chunk) => chunk.length))).toBeLessThanOrEqual(256 * 1024 + 16);
    expect(reads.reduce((sum, bytes) => sum + bytes, 0)).toBe(fullText.length);
  });
});
