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
import { Readable } from 'node:stream';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { LogSource, NodeAccess } from '../../../src/nodes/access/access.js';
import { copyFiles, packFiles, unpackFiles } from '../../../src/nodes/access/copy.js';
import type { LogLine } from '../../../src/nodes/access/log-lines.js';
import { filesBelow } from '../../../src/nodes/access/tar-here.js';
import { keptEnds } from '../../support/ends.js';
import { temporaryFolder } from '../../support/folder.js';

export type AccessUnderTest = {
  readonly access: NodeAccess;
  /** Access to a node that is not running. */
  readonly stopped: NodeAccess;
  /** Makes a unit on the node print `lines`, and resolves once they are in its log. */
  readonly say: (unit: string, lines: readonly string[]) => Promise<void>;
};

const here = filesBelow('/', '');

export function describeAccess(name: string, get: () => AccessUnderTest): void {
  describe(`running a command on a ${name} node`, () => {
    it('returns the exit code and keeps stdout and stderr separate', async () => {
      const ends = keptEnds();

      const code = await get().access.run(['sh', '-c', 'echo out; echo err >&2; exit 7'], ends);

      expect([code, ends.out(), ends.err()]).toEqual([7, 'out\n', 'err\n']);
    });

    it('returns 128 plus the signal number if the command is killed', async () => {
      expect(await get().access.run(['sh', '-c', 'kill -KILL $$'], keptEnds())).toBe(137);
    });

    it('passes stdin to the command, including EOF', async () => {
      const ends = keptEnds('one\ntwo');

      const code = await get().access.run(['sh', '-c', 'cat; echo "; end"'], ends);

      expect([code, ends.out()]).toEqual([0, 'one\ntwo; end\n']);
    });

    it('allows the command to exit before reading all its input', async () => {
      const ends = keptEnds(Readable.from(Array.from({ length: 200 }, () => Buffer.alloc(65_536))));

      expect(await get().access.run(['sh', '-c', 'exit 3'], ends)).toBe(3);
    });

    it('passes large binary input and output through unchanged', async () => {
      const sum = (text: string): string => createHash('sha256').update(text).digest('hex');
      const text = 'äb\0c\n'.repeat(500_000);
      const ends = keptEnds(text);

      await get().access.run(['cat'], ends);

      expect(sum(ends.out())).toBe(sum(text));
    });

    it('passes arguments without shell expansion', async () => {
      const ends = keptEnds();

      await get().access.run(['printf', '<%s>', 'a b', '$HOME', '"', "'", '', '-x'], ends);

      expect(ends.out()).toBe(`<a b><$HOME><"><'><><-x>`);
    });

    it('sets ETCDCTL_ENDPOINTS and CORRAL_NODE_NAME', async () => {
      const ends = keptEnds();

      await get().access.run(['sh', '-c', 'echo $ETCDCTL_ENDPOINTS $CORRAL_NODE_NAME'], ends);

      expect(ends.out()).toMatch(/^http:\/\/\S+ \S+\n$/);
    });

    it('rejects a missing or non-executable program with distinct error codes', async () => {
      const { access } = get();
      const ends = keptEnds();

      await expect(access.run(['no-such-program'], ends)).rejects.toMatchObject({
        code: 'E_PROGRAM_MISSING',
        message: `command no-such-program not found on ${access.node}`,
      });
      await expect(access.run(['/no/such', 'program'], ends)).rejects.toMatchObject({
        code: 'E_PROGRAM_MISSING',
      });
      await expect(access.run(['/etc/passwd'], ends)).rejects.toMatchObject({
        code: 'E_PROGRAM_UNFIT',
        message: expect.stringMatching(`^/etc/passwd on ${access.node} cannot be run`) as string,
      });
      expect([ends.out(), ends.err()]).toEqual(['', '']);
    });

    it('does not mistake exit code 127 for a missing program', async () => {
      expect(await get().access.run(['sh', '-c', 'exit 127'], keptEnds())).toBe(127);
    });

    it('forwards signals from the caller to the command', async () => {
      const ends = keptEnds();

      const running = get().access.run(['sh', '-c', 'echo ready; exec sleep 60'], ends);
      await ends.said(/ready/);
      ends.signal('SIGTERM');

      expect(await running).toBe(143);
    });

    it('rejects the command if the node is not running', async () => {
      await expect(get().stopped.run(['true'], keptEnds())).rejects.toMatchObject({
        code: 'E_FAILED',
        message: expect.stringMatching(/is killed: cannot run commands on it$/) as string,
        remedies: [expect.stringMatching(/^corral node start /) as string],
      });
    });
  });

  describe(`copying files on a ${name} node`, () => {
    /** Creates a directory with file modes and a symlink that copying must preserve. */
    const sample = (): string => {
      const folder = join(temporaryFolder(), 'sample');
      mkdirSync(join(folder, 'sub'), { recursive: true });
      writeFileSync(join(folder, 'plain'), 'text\n', { mode: 0o640 });
      writeFileSync(join(folder, 'sub', 'tool'), '#!/bin/sh\n', { mode: 0o755 });
      symlinkSync('../plain', join(folder, 'sub', 'link'));
      return folder;
    };
    const fresh = async (): Promise<string> => {
      const ends = keptEnds();
      const script = 'd=${PWD%/}; mkdir -p "$d/tmp"; mktemp -d -p "$d/tmp"; echo "$d"';
      await get().access.run(['sh', '-c', script], ends);
      const [folder = '', cwd = ''] = ends.out().split('\n');
      return folder.slice(cwd.length);
    };
    const there = (path: string) => ({ side: get().access.files, path });
    const local = (path: string) => ({ side: here, path });

    it('preserves modes and symlinks when copying a directory in and out', async () => {
      const [source, node, back] = [sample(), await fresh(), temporaryFolder()];

      await copyFiles(local(source), there(node));
      await copyFiles(there(`${node}/sample`), local(back));

      const copy = join(back, 'sample');
      expect(readFileSync(join(copy, 'plain'), 'utf8')).toBe('text\n');
      expect(statSync(join(copy, 'plain')).mode & 0o777).toBe(0o640);
      expect(statSync(join(copy, 'sub', 'tool')).mode & 0o777).toBe(0o755);
      expect(readlinkSync(join(copy, 'sub', 'link'))).toBe('../plain');
    });

    it('uses a target that does not exist as the name of the copy', async () => {
      const [source, node, back] = [sample(), await fresh(), temporaryFolder()];

      await copyFiles(local(source), there(`${node}/renamed`));
      await copyFiles(there(`${node}/renamed/plain`), local(join(back, 'other')));
      await copyFiles(there(`${node}/renamed/sub/link`), local(join(back, 'link')));

      expect(readFileSync(join(back, 'other'), 'utf8')).toBe('text\n');
      expect(statSync(join(back, 'other')).mode & 0o777).toBe(0o640);
      expect(readlinkSync(join(back, 'link'))).toBe('../plain');
    });

    it('copies the contents of SRC/. into a directory without changing its mode', async () => {
      const [source, node] = [sample(), await fresh()];
      const ends = keptEnds();

      await copyFiles(local(`${source}/.`), there(node));
      await copyFiles(local(join(source, 'plain')), there(`${node}/plain`));

      await get().access.files.kindOf(`${node}/sub/tool`, { follow: false });
      expect(await get().access.files.kindOf(`${node}/plain`, { follow: false })).toBe('file');
      expect(await get().access.files.kindOf(`${node}/sub`, { follow: false })).toBe('folder');
      expect(await get().access.files.kindOf(`${node}/sub/link`, { follow: false })).toBe('link');
      expect(await get().access.files.kindOf(`${node}/sub/link`, { follow: true })).toBe('file');
      expect(await get().access.files.kindOf(`${node}/none`, { follow: true })).toBeUndefined();
      await get().access.run(['sh', '-c', `stat -c %a ".${node}"`], ends);
      expect(ends.out()).toBe('700\n');
    });

    it('packs and unpacks a tar archive in both directions', async () => {
      const [source, node, back] = [sample(), await fresh(), temporaryFolder()];

      await unpackFiles(await packFiles(local(source)), there(node));
      await unpackFiles(await packFiles(there(`${node}/sample`)), local(back));

      expect(readFileSync(join(back, 'sample', 'plain'), 'utf8')).toBe('text\n');
    });

    it('copies files from a node that is not running', async () => {
      const { stopped } = get();
      const back = temporaryFolder();

      await copyFiles({ side: stopped.files, path: '/etc/profile' }, local(back));

      expect(readFileSync(join(back, 'profile'), 'utf8')).not.toBe('');
    });

    it('copies files and directories to a node that is not running', async () => {
      const { stopped } = get();
      const [source, back] = [sample(), temporaryFolder()];
      const rest = (path: string) => ({ side: stopped.files, path });

      await copyFiles(local(source), rest('/put'));
      await copyFiles(local(join(source, 'plain')), rest('/put/sub'));
      await copyFiles(rest('/put/.'), local(back));
      await copyFiles(rest('/put'), local(back));
      await copyFiles(rest('/put/plain'), local(join(back, 'other')));

      expect(readFileSync(join(back, 'sub', 'plain'), 'utf8')).toBe('text\n');
      expect(statSync(join(back, 'put', 'sub', 'tool')).mode & 0o777).toBe(0o755);
      expect(readlinkSync(join(back, 'sub', 'link'))).toBe('../plain');
      expect(readFileSync(join(back, 'other'), 'utf8')).toBe('text\n');
      expect(await stopped.files.kindOf('/put/sub/link', { follow: true })).toBe('file');
      expect(await stopped.files.kindOf('/put/sub/link', { follow: false })).toBe('link');
      expect(await stopped.files.kindOf('/put/none', { follow: false })).toBeUndefined();
    });

    it('names the offending path when a copy fails', async () => {
      const { access } = get();
      const [source, node] = [sample(), await fresh()];
      const plain = join(source, 'plain');
      const message = async (work: Promise<void>): Promise<string> =>
        work.then(
          () => 'done',
          (error: unknown) => `${(error as { code: string }).code} ${(error as Error).message}`,
        );
      await copyFiles(local(plain), there(`${node}/plain`));

      expect([
        await message(copyFiles(there('/no/such'), local(source))),
        await message(copyFiles(local(plain), there(`${node}/none/x`))),
        await message(copyFiles(local(plain), there(`${node}/none/`))),
        await message(copyFiles(local(source), there(`${node}/plain`))),
        await message(copyFiles(local(`${plain}/`), there(node))),
        await message(unpackFiles(Readable.from([]), there(`${node}/plain`))),
        await message(unpackFiles(Readable.from(['no archive']), there(node))),
      ]).toEqual([
        `E_FAILED no such file or directory: ${access.node}:/no/such`,
        `E_FAILED no such directory: ${access.node}:${node}/none`,
        `E_FAILED no such directory: ${access.node}:${node}/none/`,
        `E_FAILED ${access.node}:${node}/plain is not a directory: cannot overwrite it with the directory ${source}`,
        `E_FAILED ${plain} is not a directory`,
        `E_FAILED ${access.node}:${node}/plain is not a directory: an archive can only be extracted into a directory`,
        expect.stringMatching(/^E_FAILED cannot write \S+: tar: .*tar archive/) as string,
      ]);
    });
  });

  describe(`reading logs on a ${name} node`, () => {
    const texts = (lines: readonly LogLine[]): string[] => lines.map(({ text }) => text);
    const at = (ms: number): string => new Date(ms).toISOString();
    const line = (msg: string): string =>
      JSON.stringify({ time: at(systemClock.wallTime()), level: 'info', msg });
    const until = (source: LogSource, text: string): Promise<readonly LogLine[]> => {
      const all: LogLine[] = [];
      return poll(
        async () => {
          all.push(...(await source.more()));
          return all.some((one) => one.text.includes(text)) ? all : undefined;
        },
        { clock: systemClock, what: text, timeoutMs: 20_000 },
      );
    };

    it('returns JSON lines unchanged, with their node and timestamp', async () => {
      const { access, say } = get();
      const [one, two] = [line('one'), line('two')];
      await say('whole.service', [one, two]);
      const source = access.log({ unit: 'whole.service', follow: false });

      const lines = await source.more();
      source.close();

      const ours = lines.filter(({ text }) => text.startsWith('{'));
      expect(texts(ours)).toEqual([one, two]);
      expect([...new Set(lines.map(({ node }) => node))]).toEqual([access.node]);
      expect(Math.abs(Date.parse(ours[0]!.time) - systemClock.wallTime())).toBeLessThan(60_000);
      expect(source.seen).toBe(true);
    });

    it('returns each new line once when following a log', async () => {
      const { access, say } = get();
      await say('grows.service', [line('first')]);
      const source = access.log({ unit: 'grows.service', follow: true });

      const before = await until(source, 'first');
      await say('grows.service', [line('second')]);
      const after = await until(source, 'second');
      source.close();

      const messages = [...before, ...after].filter(({ text }) => text.startsWith('{'));
      expect(messages.map(({ text }) => (JSON.parse(text) as { msg: string }).msg)).toEqual([
        'first',
        'second',
      ]);
    });

    it('starts with the requested number of lines and then follows', async () => {
      const { access, say } = get();
      await say(
        'long.service',
        Array.from({ length: 30 }, (_, i) => line(`line ${i}`)),
      );
      const last = { count: 10 };
      const source = access.log({ unit: 'long.service', follow: true, last });

      const before = await source.next();
      await say('long.service', [line('news')]);
      const after = await until(source, 'news');
      source.close();

      expect(before).toHaveLength(10);
      expect(texts(after).filter((text) => text.includes('line '))).toEqual([]);
    });

    it('lists units that have a log, and returns nothing for others', async () => {
      const { access, say } = get();
      await say('named.service', [line('x')]);
      const source = access.log({ unit: 'none.service', follow: false });

      expect([await source.more(), source.seen]).toEqual([[], false]);
      expect(await access.loggedUnits()).toContain('named.service');
      expect(await access.lastLines('none.service', 3)).toEqual([]);
    });

    it('returns the last lines of a log, oldest first', async () => {
      const { access, say } = get();
      await say('last.service', [line('one'), line('two'), line('three')]);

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
