// Tests which source changes the watcher reports, and how changes are coalesced into runs.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Coalescer, watchTree } from '../../../src/client/dev/watch.js';
import { createTestTree } from '../../daemon/dev/test-tree.js';

/** `next()` waits for a new change, or resolves at once if one has arrived since the previous call. */
async function recordChanges(tree: string): Promise<{
  next(): Promise<void>;
  readonly paths: readonly string[];
}> {
  const paths: string[] = [];
  let consumedCount = 0;
  let wake = (): void => undefined;
  const onChange = (path: string): void => {
    paths.push(path);
    wake();
  };
  const watcher = watchTree(tree, onChange, assert.ifError);
  onTestFinished(() => watcher.close());
  await watcher.ready;
  return {
    paths,
    async next() {
      while (paths.length <= consumedCount) await new Promise<void>((resolve) => (wake = resolve));
      consumedCount = paths.length;
    },
  };
}

describe('watching sources', () => {
  it('reports files that are written, replaced, created or removed', async () => {
    const { dir, write } = createTestTree();
    const changes = await recordChanges(dir);
    const file = 'packages/kit/src/greeting.ts';

    write(file, 'export const greeting = 1;\n');
    await changes.next();
    write('greeting.new', 'export const greeting = 2;\n');
    renameSync(join(dir, 'greeting.new'), join(dir, file));
    await changes.next();
    // A watch on the file itself would miss this write, because the rename replaced the file.
    write(file, 'export const greeting = 3;\n');
    await changes.next();
    write('packages/kit/src/added.ts', 'export const added = 1;\n');
    await changes.next();
    rmSync(join(dir, 'packages/kit/src/added.ts'));
    await changes.next();

    expect(new Set(changes.paths)).toEqual(
      new Set([join(dir, file), join(dir, 'packages/kit/src/added.ts')]),
    );
  });

  it('reports a file that is written during the initial scan', async () => {
    const { dir, write } = createTestTree();

    const changes = recordChanges(dir);
    write('packages/kit/src/early.ts', '');

    expect((await changes).paths).toEqual([join(dir, 'packages/kit/src/early.ts')]);
  });

  it('reports changes in directories that are created later', async () => {
    const { dir, write } = createTestTree();
    const changes = await recordChanges(dir);
    mkdirSync(join(dir, 'packages/kit/src/deep/er'), { recursive: true });
    write('packages/kit/src/marker.ts', '');
    await changes.next();

    write('packages/kit/src/deep/er/late.ts', 'export const late = 1;\n');

    await changes.next();
  });

  describe.each(['packages/kit/src/deep', 'packages/kit/src', 'packages/kit', 'packages'])(
    'after %s was replaced',
    (replaced) => {
      it.each(['deleted', 'moved away'])('reports changes if the original was %s', async (fate) => {
        const { dir, write } = createTestTree();
        write('packages/kit/src/deep/old.ts', '');
        const { paths } = await recordChanges(dir);
        const [original, copy] = [join(dir, replaced), join(dir, 'copy')];
        const restored = join(dir, 'packages/kit/src/deep/restored.ts');
        cpSync(original, copy, { recursive: true });
        writeFileSync(restored.replace(original, copy), '');

        if (fate === 'deleted') rmSync(original, { recursive: true });
        else renameSync(original, join(dir, 'backup'));
        renameSync(copy, original);
        await expect.poll(() => paths).toContain(restored);
        write('packages/kit/src/deep/late.ts', '');

        await expect.poll(() => paths).toContain(join(dir, 'packages/kit/src/deep/late.ts'));
      });
    },
  );

  it('ignores editor temporary files and non-source files', async () => {
    const { dir, write } = createTestTree();
    const changes = await recordChanges(dir);

    for (const name of ['.greeting.ts.swp', 'greeting.ts~', '4913', '#greeting.ts#', 'notes.md']) {
      write(`packages/kit/src/${name}`, 'x');
    }
    write('packages/kit/src/greeting.ts', 'export const greeting = 1;\n');
    await changes.next();

    expect(new Set(changes.paths)).toEqual(new Set([join(dir, 'packages/kit/src/greeting.ts')]));
  });
});

describe('watching a working tree', () => {
  const lockFile = 'node_modules/.package-lock.json';

  it.each([
    'packages/kit/package.json',
    'packages/kit/data/table.json',
    'packages/kit/src/page.tsx',
    'packages/kit/src/helper.js',
    'packages/kit/src/banner.txt',
    'packages/kit/src/dist/index.ts',
    'packages/added/src/index.ts',
    'packages/group/added/src/deep/index.ts',
    lockFile,
  ])('reports each write to %s', async (file) => {
    const { dir, write } = createTestTree();
    const changes = await recordChanges(dir);

    write(file, 'first');
    await changes.next();
    write(file, 'the second');
    await changes.next();

    expect(new Set(changes.paths)).toEqual(new Set([join(dir, file)]));
  });

  it('follows a package that moves, and reports its removal', async () => {
    const { dir, write } = createTestTree();
    const { paths } = await recordChanges(dir);
    const moved = join(dir, 'packages/group/kit');
    const countReports = (): number => paths.filter((path) => path.endsWith('late.ts')).length;

    mkdirSync(join(dir, 'packages/group'));
    renameSync(join(dir, 'packages/kit'), moved);
    await expect.poll(() => paths).toContain(join(moved, 'src/index.ts'));
    write('packages/group/kit/src/late.ts', '');
    await expect.poll(countReports).toBeGreaterThan(0);
    const countBeforeRemoval = countReports();
    rmSync(moved, { recursive: true });

    await expect.poll(countReports).toBeGreaterThan(countBeforeRemoval);
  });

  it('reports the end of an installation that replaces node_modules, but not its start', async () => {
    const { dir, write } = createTestTree();
    write(lockFile, '{}');
    const changes = await recordChanges(dir);

    rmSync(join(dir, 'node_modules'), { recursive: true });
    write('node_modules/dependency/index.js', '');
    write('packages/kit/src/marker.ts', '');
    await changes.next();
    const pathsBeforeEnd = [...changes.paths];
    write(lockFile, '{ "packages": {} }');

    await expect.poll(() => changes.paths).toContain(join(dir, lockFile));
    expect(pathsBeforeEnd).not.toContain(join(dir, lockFile));
  });

  it('ignores build output, tests and temporary files', async () => {
    const { dir, write } = createTestTree();
    const ignoredFiles = [
      'dist/index.js',
      '.cache/build.json',
      'node_modules/.cache/build.json',
      ...['dist/index.js', 'dist-test/a.js', '.cache/a.json', 'test/a.ts', 'a.tsbuildinfo'].map(
        (file) => `packages/kit/${file}`,
      ),
      ...['a.test.ts', '.a.ts.swp', 'a.ts~', 'a.ts___jb_tmp___', 'a.ts.tmp.12', 'sedX1b2c3'].map(
        (file) => `packages/kit/src/${file}`,
      ),
    ];
    // Create the directories first, so that an event for an ignored file would precede the marker's.
    for (const file of ignoredFiles) write(file, '');
    const changes = await recordChanges(dir);

    for (const file of ignoredFiles) write(file, 'changed');
    write('packages/kit/src/marker.ts', '');
    await changes.next();

    expect(new Set(changes.paths)).toEqual(new Set([join(dir, 'packages/kit/src/marker.ts')]));
  });
});

describe('coalescing changes', () => {
  function createCoalescer(clock: ManualClock) {
    const runResolvers: (() => void)[] = [];
    let runs = 0;
    const coalescer = new Coalescer({
      clock,
      quietMs: 20,
      run: () => {
        runs += 1;
        return new Promise<void>((resolve) => runResolvers.push(resolve));
      },
    });
    return { coalescer, finishRun: () => runResolvers.shift()?.(), runs: () => runs };
  }

  it('runs once, after a quiet period that follows the last change', async () => {
    const clock = new ManualClock();
    const { coalescer, runs } = createCoalescer(clock);

    for (let i = 0; i < 3; i += 1) {
      coalescer.poke();
      await clock.advance(19);
    }
    const runsBeforeQuiet = runs();
    await clock.advance(1);

    expect([runsBeforeQuiet, runs()]).toEqual([0, 1]);
  });

  it('queues one more run for changes that arrive during a run', async () => {
    const clock = new ManualClock();
    const { coalescer, finishRun, runs } = createCoalescer(clock);
    coalescer.poke();
    await clock.advance(20);

    coalescer.poke();
    await clock.advance(50);
    coalescer.poke();
    await clock.advance(50);
    const runsDuringFirst = runs();
    finishRun();
    await clock.advance(20);
    const runsAfterFirst = runs();
    finishRun();
    await clock.advance(100);

    expect([runsDuringFirst, runsAfterFirst, runs()]).toEqual([1, 2, 2]);
  });

  it('waits for the current run on `close()` and starts no new runs', async () => {
    const clock = new ManualClock();
    const { coalescer, finishRun, runs } = createCoalescer(clock);
    let closed = false;
    coalescer.poke();
    await clock.advance(20);
    coalescer.poke();

    const closing = coalescer.close().then(() => (closed = true));
    await clock.advance(100);
    const closedDuringRun = closed;
    finishRun();
    await closing;
    coalescer.poke();
    await clock.advance(100);

    expect([closedDuringRun, closed, runs()]).toEqual([false, true, 1]);
  });
});
