// The contract tests that every `NodeAccess` implementation must pass (src/nodes/access/access.ts).
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { LogSource, NodeAccess } from '../../../src/nodes/access/access.js';
import { copyFiles, packFiles, unpackFiles } from '../../../src/nodes/access/copy.js';
import type { LogLine } from '../../../src/nodes/access/log-lines.js';
import { createFileAccess } from '../../../src/nodes/access/host-files.js';
import { captureStdio } from '../../support/stdio.js';
import { createTempDir } from '../../support/temp-dir.js';

export type AccessUnderTest = {
  readonly access: NodeAccess;
  /** Matches the warning that precedes the stderr of each command, if there is one. */
  readonly warning?: RegExp;
  /** Access to a node that is not running. */
  readonly stopped: NodeAccess;
  /** Makes a unit on the node print `lines`, and resolves once they are in its log. */
  readonly writeLog: (unit: string, lines: readonly string[]) => Promise<void>;
};

const hostFiles = createFileAccess('/', '');

export function describeAccess(name: string, getFixture: () => AccessUnderTest): void {
  describe(`running a command on a ${name} node`, () => {
    it('returns the exit code and keeps stdout and stderr separate', async () => {
      const stdio = captureStdio();

      const code = await getFixture().access.run(
        ['sh', '-c', 'echo out; echo err >&2; exit 7'],
        stdio,
      );

      const stderr = stdio.err().replace(getFixture().warning ?? '', '');
      expect([code, stdio.out(), stderr]).toEqual([7, 'out\n', 'err\n']);
    });

    it('returns 128 plus the signal number if the command is killed', async () => {
      expect(await getFixture().access.run(['sh', '-c', 'kill -KILL $$'], captureStdio())).toBe(
        137,
      );
    });

    it('passes stdin to the command, including EOF', async () => {
      const stdio = captureStdio('one\ntwo');

      const code = await getFixture().access.run(['sh', '-c', 'cat; echo "; end"'], stdio);

      expect([code, stdio.out()]).toEqual([0, 'one\ntwo; end\n']);
    });

    it('allows the command to exit before reading all its input', async () => {
      const stdio = captureStdio(
        Readable.from(Array.from({ length: 200 }, () => Buffer.alloc(65_536))),
      );

      expect(await getFixture().access.run(['sh', '-c', 'exit 3'], stdio)).toBe(3);
    });

    it('passes large binary input and output through unchanged', async () => {
      const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
      const text = 'äb\0c\n'.repeat(500_000);
      const stdio = captureStdio(text);

      await getFixture().access.run(['cat'], stdio);

      expect(sha256(stdio.out())).toBe(sha256(text));
    });

    it('passes arguments without shell expansion', async () => {
      const stdio = captureStdio();

      await getFixture().access.run(['printf', '<%s>', 'a b', '$HOME', '"', "'", '', '-x'], stdio);

      expect(stdio.out()).toBe(`<a b><$HOME><"><'><><-x>`);
    });

    it('sets ETCDCTL_ENDPOINTS and CORRAL_NODE_NAME', async () => {
      const stdio = captureStdio();

      await getFixture().access.run(
        ['sh', '-c', 'echo $ETCDCTL_ENDPOINTS $CORRAL_NODE_NAME'],
        stdio,
      );

      expect(stdio.out()).toMatch(/^http:\/\/\S+ \S+\n$/);
    });

    it('rejects a missing or non-executable program with distinct error codes', async () => {
      const { access } = getFixture();
      const stdio = captureStdio();

      await expect(access.run(['no-such-program'], stdio)).rejects.toMatchObject({
        code: 'E_PROGRAM_MISSING',
        message: `command no-such-program not found on ${access.node}`,
      });
      await expect(access.run(['/no/such', 'program'], stdio)).rejects.toMatchObject({
        code: 'E_PROGRAM_MISSING',
      });
      await expect(access.run(['/etc/passwd'], stdio)).rejects.toMatchObject({
        code: 'E_PROGRAM_UNFIT',
        message: expect.stringMatching(`^/etc/passwd on ${access.node} cannot be run`) as string,
      });
      expect([stdio.out(), stdio.err()]).toEqual(['', '']);
    });

    it('does not mistake exit code 127 for a missing program', async () => {
      expect(await getFixture().access.run(['sh', '-c', 'exit 127'], captureStdio())).toBe(127);
    });

    it('forwards signals from the caller to the command', async () => {
      const stdio = captureStdio();

      const running = getFixture().access.run(['sh', '-c', 'echo ready; exec sleep 60'], stdio);
      await stdio.waitForOutput(/ready/);
      stdio.signal('SIGTERM');

      expect(await running).toBe(143);
    });

    it.each([
      ['stdout', 'yes'],
      ['stderr', 'yes >&2'],
      ['stdout', 'trap "" PIPE; yes'],
    ])('ends the command when its %s is closed: %s', async (stream, script) => {
      const closedPipe = new Writable({
        write: (_data, _encoding, done) =>
          done(Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })),
      }).on('error', () => undefined);
      const stdio = { ...captureStdio(), [stream]: closedPipe };

      expect(await getFixture().access.run(['sh', '-c', script], stdio)).not.toBe(0);
    });

    it('ends the command when its stdout is destroyed during a write', async () => {
      const stdout: Writable = new Writable({
        highWaterMark: 1,
        write: () => void stdout.destroy(),
      });

      expect(await getFixture().access.run(['yes'], { ...captureStdio(), stdout })).not.toBe(0);
    });

    it('rejects the command if the node is not running', async () => {
      await expect(getFixture().stopped.run(['true'], captureStdio())).rejects.toMatchObject({
        code: 'E_FAILED',
        message: expect.stringMatching(/is killed: cannot run commands on it$/) as string,
        remedies: [expect.stringMatching(/^corral node start /) as string],
      });
    });
  });

  describe(`copying files on a ${name} node`, () => {
    const createSampleDir = (): string => {
      const dir = join(createTempDir(), 'sample');
      mkdirSync(join(dir, 'sub'), { recursive: true });
      writeFileSync(join(dir, 'plain'), 'text\n', { mode: 0o640 });
      writeFileSync(join(dir, 'sub', 'tool'), '#!/bin/sh\n', { mode: 0o755 });
      symlinkSync('../plain', join(dir, 'sub', 'link'));
      return dir;
    };
    const createNodeTempDir = async (): Promise<string> => {
      const stdio = captureStdio();
      const script = 'd=${PWD%/}; mkdir -p "$d/tmp"; mktemp -d -p "$d/tmp"; echo "$d"';
      await getFixture().access.run(['sh', '-c', script], stdio);
      const [dir = '', cwd = ''] = stdio.out().split('\n');
      return dir.slice(cwd.length);
    };
    const onNode = (path: string) => ({ side: getFixture().access.files, path });
    const onHost = (path: string) => ({ side: hostFiles, path });

    it('preserves modes and symlinks when copying a directory in and out', async () => {
      const [source, nodeDir, downloadDir] = [
        createSampleDir(),
        await createNodeTempDir(),
        createTempDir(),
      ];

      await copyFiles(onHost(source), onNode(nodeDir));
      await copyFiles(onNode(`${nodeDir}/sample`), onHost(downloadDir));

      const copy = join(downloadDir, 'sample');
      expect(readFileSync(join(copy, 'plain'), 'utf8')).toBe('text\n');
      expect(statSync(join(copy, 'plain')).mode & 0o777).toBe(0o640);
      expect(statSync(join(copy, 'sub', 'tool')).mode & 0o777).toBe(0o755);
      expect(readlinkSync(join(copy, 'sub', 'link'))).toBe('../plain');
    });

    it('renames the copy if the target path does not exist', async () => {
      const [source, nodeDir, downloadDir] = [
        createSampleDir(),
        await createNodeTempDir(),
        createTempDir(),
      ];

      await copyFiles(onHost(source), onNode(`${nodeDir}/renamed`));
      await copyFiles(onNode(`${nodeDir}/renamed/plain`), onHost(join(downloadDir, 'other')));
      await copyFiles(onNode(`${nodeDir}/renamed/sub/link`), onHost(join(downloadDir, 'link')));

      expect(readFileSync(join(downloadDir, 'other'), 'utf8')).toBe('text\n');
      expect(statSync(join(downloadDir, 'other')).mode & 0o777).toBe(0o640);
      expect(readlinkSync(join(downloadDir, 'link'))).toBe('../plain');
    });

    it("copies only the contents of a source that ends in `/.`, and keeps the target directory's mode", async () => {
      const [source, nodeDir] = [createSampleDir(), await createNodeTempDir()];
      const stdio = captureStdio();

      await copyFiles(onHost(`${source}/.`), onNode(nodeDir));
      await copyFiles(onHost(join(source, 'plain')), onNode(`${nodeDir}/plain`));

      expect(await getFixture().access.files.kindOf(`${nodeDir}/sub/tool`, { follow: false })).toBe(
        'file',
      );
      expect(await getFixture().access.files.kindOf(`${nodeDir}/plain`, { follow: false })).toBe(
        'file',
      );
      expect(await getFixture().access.files.kindOf(`${nodeDir}/sub`, { follow: false })).toBe(
        'folder',
      );
      expect(await getFixture().access.files.kindOf(`${nodeDir}/sub/link`, { follow: false })).toBe(
        'link',
      );
      expect(await getFixture().access.files.kindOf(`${nodeDir}/sub/link`, { follow: true })).toBe(
        'file',
      );
      expect(
        await getFixture().access.files.kindOf(`${nodeDir}/none`, { follow: true }),
      ).toBeUndefined();
      await getFixture().access.run(['sh', '-c', `stat -c %a ".${nodeDir}"`], stdio);
      expect(stdio.out()).toBe('700\n');
    });

    it('packs and unpacks a tar archive in both directions', async () => {
      const [source, nodeDir, downloadDir] = [
        createSampleDir(),
        await createNodeTempDir(),
        createTempDir(),
      ];

      await unpackFiles(await packFiles(onHost(source)), onNode(nodeDir));
      await unpackFiles(await packFiles(onNode(`${nodeDir}/sample`)), onHost(downloadDir));

      expect(readFileSync(join(downloadDir, 'sample', 'plain'), 'utf8')).toBe('text\n');
    });

    it('copies files from a node that is not running', async () => {
      const { stopped } = getFixture();
      const downloadDir = createTempDir();

      await copyFiles({ side: stopped.files, path: '/etc/profile' }, onHost(downloadDir));

      expect(readFileSync(join(downloadDir, 'profile'), 'utf8')).not.toBe('');
    });

    it('copies files and directories to a node that is not running', async () => {
      const { stopped } = getFixture();
      const [source, downloadDir] = [createSampleDir(), createTempDir()];
      const onStoppedNode = (path: string) => ({ side: stopped.files, path });

      await copyFiles(onHost(source), onStoppedNode('/put'));
      await copyFiles(onHost(join(source, 'plain')), onStoppedNode('/put/sub'));
      await copyFiles(onStoppedNode('/put/.'), onHost(downloadDir));
      await copyFiles(onStoppedNode('/put'), onHost(downloadDir));
      await copyFiles(onStoppedNode('/put/plain'), onHost(join(downloadDir, 'other')));

      expect(readFileSync(join(downloadDir, 'sub', 'plain'), 'utf8')).toBe('text\n');
      expect(statSync(join(downloadDir, 'put', 'sub', 'tool')).mode & 0o777).toBe(0o755);
      expect(readlinkSync(join(downloadDir, 'sub', 'link'))).toBe('../plain');
      expect(readFileSync(join(downloadDir, 'other'), 'utf8')).toBe('text\n');
      expect(await stopped.files.kindOf('/put/sub/link', { follow: true })).toBe('file');
      expect(await stopped.files.kindOf('/put/sub/link', { follow: false })).toBe('link');
      expect(await stopped.files.kindOf('/put/none', { follow: false })).toBeUndefined();
    });

    it('names the offending path when a copy fails', async () => {
      const { access } = getFixture();
      const [source, nodeDir] = [createSampleDir(), await createNodeTempDir()];
      const plainFile = join(source, 'plain');
      const describeOutcome = async (promise: Promise<void>): Promise<string> =>
        promise.then(
          () => 'done',
          (error: unknown) => `${(error as { code: string }).code} ${(error as Error).message}`,
        );
      await copyFiles(onHost(plainFile), onNode(`${nodeDir}/plain`));

      expect([
        await describeOutcome(copyFiles(onNode('/no/such'), onHost(source))),
        await describeOutcome(copyFiles(onHost(plainFile), onNode(`${nodeDir}/none/x`))),
        await describeOutcome(copyFiles(onHost(plainFile), onNode(`${nodeDir}/none/`))),
        await describeOutcome(copyFiles(onHost(source), onNode(`${nodeDir}/plain`))),
        await describeOutcome(copyFiles(onHost(`${plainFile}/`), onNode(nodeDir))),
        await describeOutcome(unpackFiles(Readable.from([]), onNode(`${nodeDir}/plain`))),
        await describeOutcome(unpackFiles(Readable.from(['no archive']), onNode(nodeDir))),
      ]).toEqual([
        `E_FAILED no such file or directory: ${access.node}:/no/such`,
        `E_FAILED no such directory: ${access.node}:${nodeDir}/none`,
        `E_FAILED no such directory: ${access.node}:${nodeDir}/none/`,
        `E_FAILED ${access.node}:${nodeDir}/plain is not a directory: cannot overwrite it with the directory ${source}`,
        `E_FAILED ${plainFile} is not a directory`,
        `E_FAILED ${access.node}:${nodeDir}/plain is not a directory: an archive can only be extracted into a directory`,
        expect.stringMatching(/^E_FAILED cannot write \S+: tar: .*tar archive/) as string,
      ]);
    });
  });

  describe(`reading logs on a ${name} node`, () => {
    const texts = (lines: readonly LogLine[]): string[] => lines.map(({ text }) => text);
    const toIsoTime = (ms: number): string => new Date(ms).toISOString();
    const logLine = (msg: string): string =>
      JSON.stringify({ time: toIsoTime(systemClock.wallTime()), level: 'info', msg });
    const readUntil = (source: LogSource, text: string): Promise<readonly LogLine[]> => {
      const received: LogLine[] = [];
      return poll(
        async () => {
          received.push(...(await source.more()));
          return received.some((entry) => entry.text.includes(text)) ? received : undefined;
        },
        { clock: systemClock, what: text, timeoutMs: 20_000 },
      );
    };

    it('returns JSON lines unchanged, with their node and timestamp', async () => {
      const { access, writeLog } = getFixture();
      const [first, second] = [logLine('one'), logLine('two')];
      await writeLog('whole.service', [first, second]);
      const source = access.log({ unit: 'whole.service', follow: false });

      const lines = await source.more();
      source.close();

      const jsonLines = lines.filter(({ text }) => text.startsWith('{'));
      expect(texts(jsonLines)).toEqual([first, second]);
      expect([...new Set(lines.map(({ node }) => node))]).toEqual([access.node]);
      expect(Math.abs(Date.parse(jsonLines[0]!.time) - systemClock.wallTime())).toBeLessThan(
        60_000,
      );
      expect(source.seen).toBe(true);
    });

    it('returns each new line once when following a log', async () => {
      const { access, writeLog } = getFixture();
      await writeLog('grows.service', [logLine('first')]);
      const source = access.log({ unit: 'grows.service', follow: true });

      const before = await readUntil(source, 'first');
      await writeLog('grows.service', [logLine('second')]);
      const after = await readUntil(source, 'second');
      source.close();

      const messages = [...before, ...after].filter(({ text }) => text.startsWith('{'));
      expect(messages.map(({ text }) => (JSON.parse(text) as { msg: string }).msg)).toEqual([
        'first',
        'second',
      ]);
    });

    it('returns the requested number of past lines, then follows new ones', async () => {
      const { access, writeLog } = getFixture();
      await writeLog(
        'long.service',
        Array.from({ length: 30 }, (_, i) => logLine(`line ${i}`)),
      );
      const tail = { count: 10 };
      const source = access.log({ unit: 'long.service', follow: true, last: tail });

      const before = await source.next();
      await writeLog('long.service', [logLine('appended')]);
      const after = await readUntil(source, 'appended');
      source.close();

      expect(before).toHaveLength(10);
      expect(texts(after).filter((text) => text.includes('line '))).toEqual([]);
    });

    it('returns no lines for a unit that has no log', async () => {
      const { access, writeLog } = getFixture();
      await writeLog('named.service', [logLine('x')]);
      const source = access.log({ unit: 'none.service', follow: false });

      expect([await source.more(), source.seen]).toEqual([[], false]);
      expect(await access.loggedUnits()).toContain('named.service');
      expect(await access.lastLines('none.service', 3)).toEqual([]);
    });

    it('returns the last lines of a log, oldest first', async () => {
      const { access, writeLog } = getFixture();
      await writeLog('last.service', [logLine('one'), logLine('two'), logLine('three')]);

      const lines = await access.lastLines('last.service', 50);

      const messages = lines.filter((text) => text.startsWith('{'));
      expect(messages.map((text) => (JSON.parse(text) as { msg: string }).msg)).toEqual([
        'one',
        'two',
        'three',
      ]);
      expect((await access.lastLines('last.service', 1)).length).toBe(1);
    });
  });
}
