// Runs scripts with the preloaded module, on this Node and on the supported ones in CORRAL_TEST_NODES.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@corral/kit';
import { checkNodeVersion } from '@corral/kit/needed-node';
import { describe, expect, it } from 'vitest';
import { findInstallation } from '../../../src/model/installation/installation.js';
import { healthyMachineRule } from '../../../src/model/runtime/machine-faults.js';
import type { MachineRule } from '../../../src/model/runtime/machine-faults.js';
import { HostMachine } from '../../../src/nodes/machine/host-machine.js';
import { confirmationSignal, ruleAgeMaxMs } from '../../../src/nodes/machine/preload/rule-file.js';
import { undoLimits } from '../../../src/nodes/machine/preload/undo-log.js';
import { createTempDir } from '../../support/temp-dir.js';

const otherNodes = (process.env['CORRAL_TEST_NODES']?.match(/[^:]+/g) ?? []).filter((node) => {
  const version = execFileSync(node, ['-p', 'process.versions.node'], { encoding: 'utf8' });
  return checkNodeVersion(version.trim()) === undefined;
});
const prelude = `import fs, { closeSync, constants, fsyncSync, openSync, writeFileSync, writeSync } from 'node:fs';
import fsp, { open } from 'node:fs/promises';
import { finished } from 'node:stream/promises';
import { promisify } from 'node:util';
const sync = (path) => fsyncSync(openSync(path));
const die = () => process.kill(process.pid, 'SIGKILL');
`;

/** Each changes the file `f`, which contains "old data". */
const dataChanges: Readonly<Record<string, string>> = {
  writeSync: `writeSync(openSync(f, 'r+'), 'NEW', 2)`,
  writeOptions: `writeSync(openSync(f, 'r+'), Buffer.from('NEW'), { offset: 1, position: 7 })`,
  afterRead: `const fd = openSync(f, 'r+'); fs.readSync(fd, Buffer.alloc(4)); writeSync(fd, 'NEW')`,
  write: `await promisify(fs.write)(openSync(f, 'r+'), Buffer.from('NEW'), 0, 3, 1)`,
  writev: `await promisify(fs.writev)(openSync(f, 'a'), [Buffer.from('A'), Buffer.from('B')])`,
  writeFileSync: `writeFileSync(f, 'NEW')`,
  appendFileSync: `fs.appendFileSync(f, 'NEW')`,
  writeFile: `await promisify(fs.writeFile)(f, 'NEW')`,
  writeFileToDescriptor: `await promisify(fs.writeFile)(openSync(f, 'r+'), 'NEW')`,
  appendFile: `await promisify(fs.appendFile)(f, 'NEW')`,
  promiseWriteFile: `await fsp.writeFile(f, ['NE', 'W'])`,
  promiseAppendFile: `await fsp.appendFile(f, 'NEW')`,
  handleWrite: `const h = await open(f, 'r+'); await h.write('NEW', 3); await h.close()`,
  handleWriteFile: `const h = await open(f, 'a'); await h.writeFile('NEW'); await h.close()`,
  handleTruncate: `const h = await open(f, 'r+'); await h.truncate(2); await h.close()`,
  truncate: `await fsp.truncate(f, 20)`,
  stream: `await finished(fs.createWriteStream(f).end('NEW'))`,
  copyFile: `await fsp.copyFile('source', f)`,
};

async function createDisk(nodeBinary = process.execPath, rule: Partial<MachineRule> = {}) {
  const dir = createTempDir();
  const root = join(dir, 'root');
  mkdirSync(root);
  let storePid: number | undefined;
  const machine = new HostMachine({
    plan: {},
    node: { name: 'n1' },
    clock: systemClock,
    root,
    getState: () => 'killed',
    getStorePid: () => storePid,
  });
  machine.install();
  if (Object.keys(rule).length > 0) await machine.setRule({ ...healthyMachineRule, ...rule });
  const listFiles = (): readonly string[] =>
    readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();
  return {
    dir,
    root,
    machine,
    write(files: Readonly<Record<string, string>>): void {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
    },
    /** Returns the text of each file by path. */
    read: (): Record<string, string> =>
      Object.fromEntries(
        listFiles()
          .filter((name) => statSync(join(root, name)).isFile())
          .map((name) => [name, readFileSync(join(root, name), 'utf8')]),
      ),
    /** Imitates a kill of the node, before which its store has done `work`. */
    kill(work: () => void): Promise<void> {
      storePid = process.pid;
      return machine
        .killStore(() => Promise.resolve().then(work))
        .finally(() => (storePid = undefined));
    },
    listRecords: () => readdirSync(join(dir, 'undo')).filter((name) => /^\d+_/.test(name)),
    run(script: string): string {
      const args = [...machine.storeOptions, '--input-type=module', '-e', prelude + script];
      const { stdout, stderr } = spawnSync(nodeBinary, args, { cwd: root, encoding: 'utf8' });
      expect(stderr).toBe('');
      return stdout.trim();
    },
  };
}

/** Returns the distinct contents of the disk after `script` and a power loss. */
async function collectOutcomes(
  files: Readonly<Record<string, string>>,
  script: string,
  { seedCount = 1, nodeBinary = process.execPath, rule = {} } = {},
): Promise<readonly Record<string, string>[]> {
  const outcomes = new Map<string, Record<string, string>>();
  for (let seed = 1; seed <= seedCount; seed += 1) {
    const disk = await createDisk(nodeBinary, rule);
    disk.write(files);
    disk.run(script);
    await disk.machine.loseUnsyncedData(seed);
    outcomes.set(JSON.stringify(disk.read()), disk.read());
  }
  return [...outcomes.values()];
}

describe.each([process.execPath, ...otherNodes])('on %s', (nodeBinary) => {
  const copies = Array.from({ length: 10 }, (_, index) => index);
  const oldFiles = Object.fromEntries(
    Object.keys(dataChanges).flatMap((name) => copies.map((i) => [`${name}.${i}`, 'old data'])),
  );
  const changeAll = (then = ''): string =>
    Object.entries(dataChanges)
      .map(
        ([name, code]) =>
          `for (const i of [${copies.join()}]) { const f = '${name}.' + i; ${code}; ${then} }`,
      )
      .join('\n');

  it('can undo a write through any function of node:fs, unless it was synced', async () => {
    const files = { ...oldFiles, source: 'NEW' };
    const [unsynced = {}] = await collectOutcomes(files, changeAll(), { nodeBinary });
    const [synced = {}] = await collectOutcomes(files, changeAll('sync(f)'), { nodeBinary });
    const reference = await createDisk(nodeBinary);
    reference.write(files);
    spawnSync(nodeBinary, ['--input-type=module', '-e', prelude + changeAll()], {
      cwd: reference.root,
    });

    const isUndone = (name: string): boolean =>
      copies.some((i) => unsynced[`${name}.${i}`] === 'old data');
    expect(Object.keys(dataChanges).filter((name) => !isUndone(name))).toEqual([]);
    expect(Object.values(synced)).not.toContain('old data');
    expect(synced).toEqual(reference.read());
  });

  it('keeps no record of a write that any kind of sync has completed', async () => {
    const disk = await createDisk(nodeBinary, { syncDelayMs: 1 });
    disk.write({ a: '', b: '', c: '', d: '', e: '', f: '' });

    disk.run(`writeSync(openSync('a', constants.O_RDWR | constants.O_DSYNC), 'x');
      const b = await open('b', 'r+'); await b.write('x'); await b.datasync(); await b.close();
      const c = openSync('c', 'w'); writeSync(c, 'x'); await promisify(fs.fdatasync)(c);
      writeFileSync('d', 'x', { flush: true });
      await fsp.writeFile('e', 'x', { flush: true });
      await promisify(fs.writeFile)('f', 'x', { flush: true });`);

    expect(disk.listRecords()).toEqual([]);
  });

  it('undoes the latest directory changes, in order', async () => {
    const script = `fs.mkdirSync('d/e', { recursive: true }); writeFileSync('d/e/f', 'F', { flush: true });
      for (const dir of ['d/e', 'd', '.']) sync(dir);
      await fsp.rename('a', 'b'); await fsp.rm('d', { recursive: true });
      fs.unlinkSync('b'); writeFileSync('c', 'C', { flush: true });`;

    const outcomes = await collectOutcomes({ a: 'A', b: 'B' }, script, {
      seedCount: 12,
      nodeBinary,
    });

    expect(new Set(outcomes)).toEqual(
      new Set([
        { a: 'A', b: 'B', 'd/e/f': 'F' },
        { b: 'A', 'd/e/f': 'F' },
        { b: 'A' },
        {},
        { c: 'C' },
      ]),
    );
  });

  it.each([
    ['ENOSPC', 'ENOSPC ENOSPC ENOSPC ok ok ok ok ok'],
    ['EIO', 'EIO EIO EIO EIO EIO ok ok ok'],
  ] as const)(
    'fails with %s, but not for reads, logs and other disks',
    async (diskError, codes) => {
      const disk = await createDisk(nodeBinary, { diskError });
      disk.write({ a: 'A', b: 'B' });

      const output = disk.run(`const codes = [];
      for (const action of [
        () => promisify(fs.write)(openSync('a', 'r+'), 'x'), () => fsp.writeFile('new', 'x'),
        () => fs.mkdirSync('dir'), () => sync('a'), () => fsp.rm('b'), () => fsp.readFile('a'),
        () => fs.appendFileSync('etcd.log', 'x'), () => writeFileSync('../outside', 'x'),
      ]) codes.push(await (async () => action())().then(() => 'ok', (error) => error.code));
      writeSync(1, codes.join(' '));`);

      expect(output).toBe(codes);
    },
  );

  it('shifts the wall clock, also in a worker thread, but not the monotonic clock', async () => {
    const dayMs = 86_400_000;
    const disk = await createDisk(nodeBinary, { clockOffsetMs: -10 * dayMs });

    const output = disk.run(`import { Worker } from 'node:worker_threads';
      import { once } from 'node:events';
      class Subclass extends Date {}
      const code = "import('node:worker_threads').then((m) => m.parentPort.postMessage(Date.now()))";
      const [inWorker] = await once(new Worker(code, { eval: true }), 'message');
      const times = [Date.now(), +new Date(), Date.parse(Date()), +new Subclass(), inWorker];
      times.push(performance.timeOrigin + performance.now());
      console.log(JSON.stringify([times, +new Date(5), performance.now() > 0, new Date() instanceof Date]));`);

    const [times, ...others] = JSON.parse(output) as [number[], ...unknown[]];
    expect(times.map((time) => Math.round((time - Date.now()) / dayMs))).toEqual(
      Array(6).fill(-10),
    );
    expect(others).toEqual([5, true, true]);
  });
});

describe('a power loss', () => {
  const overwrite = `writeSync(openSync('data/f', 'r+'), 'NEW');`;

  async function createWrittenDisk(): Promise<Awaited<ReturnType<typeof createDisk>>> {
    const disk = await createDisk();
    mkdirSync(join(disk.root, 'data'));
    disk.write({ 'data/f': 'old', 'data/removed': 'old' });
    disk.run(`${overwrite} fs.rmSync('data/removed');`);
    return disk;
  }

  it('drops or tears an O_DSYNC write that is still delayed', async () => {
    // The write has reached the file once another descriptor can read it.
    const script = `fs.write(openSync('f', constants.O_RDWR | constants.O_DSYNC), 'NEWNEWNEW', () => console.error('returned'));
      setInterval(() => fs.readFileSync('f', 'utf8') === 'NEWNEWNEW' && die(), 5);`;
    const options = { seedCount: 10, rule: { syncDelayMs: 3_600_000 } };

    const texts = (await collectOutcomes({ f: '.........' }, script, options)).map(({ f }) => f);

    expect(texts).toContain('.........');
    expect(texts).toContainEqual(expect.stringMatching(/^[NEW]+\.+$/));
  });

  it.each([
    ['grows the file', '', 'O_RDWR', 0, 5, /^ACKED/],
    ['fills a hole', '', 'O_RDWR', 5, 0, /^.{5}ACKED$/],
    ['appends', '', 'O_APPEND', null, null, /ACKED/],
    ['continues at the file offset', '', 'O_RDWR', null, null, /ACKED/],
    ['replaces the same bytes', '.....', 'O_RDWR', 0, 0, /^(ACKED|later)$/],
  ])(
    'keeps a completed O_DSYNC write while a concurrent one %s',
    async (_name, text, flag, first, second, expected) => {
      // The busy thread pool holds back both writes until both have been submitted.
      const script = `import { pbkdf2 } from 'node:crypto';
        const fd = openSync('f', constants.O_RDWR | constants.${flag} | constants.O_DSYNC);
        for (let i = 0; i < 4; i += 1) pbkdf2('', '', 20_000, 64, 'sha512', () => {});
        fs.write(fd, 'ACKED', ${first}, die);
        fs.write(fd, 'later', ${second}, () => {});`;
      const options = { seedCount: 2, rule: { syncDelayMs: 50 } };

      for (const { f } of await collectOutcomes({ f: text }, script, options))
        expect(f).toMatch(expected);
    },
  );

  it('counts only writes of data, and not changes to directories', async () => {
    const disk = await createDisk();
    disk.run(`writeFileSync('f.tmp', 'NEW', { flush: true }); fs.renameSync('f.tmp', 'f');`);

    const result = await disk.machine.loseUnsyncedData(1);

    expect(result).toEqual({ keptWrites: 0, tornWrites: 0, lostWrites: 0 });
  });

  it('follows a file that was renamed, with its directory, after the write', async () => {
    const script = `fs.mkdirSync('d'); writeFileSync('d/f', 'NEW'); fs.renameSync('d/f', 'd/g');
      fs.renameSync('d', 'e'); sync('e'); sync('.');`;

    expect(await collectOutcomes({}, script, { seedCount: 4 })).toContainEqual({ 'e/g': '' });
  });

  it('has the same outcome for the same seed', async () => {
    const script = `for (let i = 0; i < 9; i += 1) writeFileSync('f' + i, 'x'.repeat(5000));`;
    const run = () => collectOutcomes({}, script, { seedCount: 2 });

    expect(await run()).toEqual(await run());
  });

  it('spares files and directories that an operator has since changed', async () => {
    const disk = await createWrittenDisk();
    disk.write({ 'data/f': 'NEW', 'data/added': 'new' });
    const result = await disk.machine.loseUnsyncedData(1);

    expect(result).toEqual({ keptWrites: 0, tornWrites: 0, lostWrites: 0 });
    expect(disk.read()).toEqual({ 'data/f': 'NEW', 'data/added': 'new' });
  });

  describe('after a kill during a write that had waited for a minute', () => {
    type Disk = Awaited<ReturnType<typeof createDisk>>;

    function dieDuringLateWrite(disk: Disk): void {
      disk.write({ f: 'old' });
      disk.run(`fs.write(openSync('f', 'r+'), 'NEW', () => {});
        while (fs.readFileSync('f', 'utf8') !== 'NEW');
        die();`);
      const [undoDir, startedAt] = [join(disk.dir, 'undo'), new Date(Date.now() - 60_000)];
      for (const name of readdirSync(undoDir))
        utimesSync(join(undoDir, name), startedAt, startedAt);
    }

    const countWrites = async ({ machine }: Disk): Promise<number> =>
      Object.values(await machine.loseUnsyncedData(1)).reduce((sum, count) => sum + count, 0);

    it('can undo that write', async () => {
      const disk = await createDisk();
      await disk.kill(() => dieDuringLateWrite(disk));

      expect(await countWrites(disk)).toBe(1);
    });

    it('spares the file if an operator has since changed it, even after another kill', async () => {
      const disk = await createDisk();
      await disk.kill(() => dieDuringLateWrite(disk));
      const { ctimeMs } = statSync(join(disk.root, 'f'));
      while (statSync(join(disk.root, 'f')).ctimeMs === ctimeMs) disk.write({ f: 'mine' });
      await disk.kill(() => undefined);

      expect(await countWrites(disk)).toBe(0);
    });

    it('spares the file if the store was already dead, because anyone may have changed it', async () => {
      const disk = await createDisk();
      dieDuringLateWrite(disk);
      await disk.machine.killStore(() => Promise.resolve());

      expect(await countWrites(disk)).toBe(0);
    });
  });

  it.each(['run', 'dev/shm', 'var/log'])('covers data in /%s, but not a log', async (dir) => {
    const disk = await createDisk();
    mkdirSync(join(disk.root, dir), { recursive: true });
    disk.write({ [`${dir}/f`]: 'old' });
    disk.run(`writeSync(openSync('${dir}/f', 'r+'), 'NEW'); fs.appendFileSync('${dir}/out', 'x');`);

    const result = await disk.machine.loseUnsyncedData(1);

    expect(result).toEqual({ keptWrites: 0, tornWrites: 0, lostWrites: 1 });
    expect(disk.read()).toEqual({ [`${dir}/f`]: 'old', [`${dir}/out`]: 'x' });
  });

  it('fails if the writes were not being recorded', async () => {
    const disk = await createDisk();
    // A directory in the place of the stamp makes the recording fail.
    disk.run(`const fd = openSync('f', 'w');
      const stamp = '../undo/' + fs.fstatSync(fd, { bigint: true }).ino + '.stamp';
      const { execFileSync } = await import('node:child_process');
      execFileSync('rm', [stamp]); execFileSync('mkdir', [stamp]);
      writeSync(fd, 'NEW');
      execFileSync('rmdir', [stamp]);`);

    await expect(disk.machine.loseUnsyncedData(1)).rejects.toThrow('were not being recorded');
    disk.run(`writeSync(openSync('f', 'r+'), 'x');`);
    expect(await disk.machine.loseUnsyncedData(1)).toMatchObject({ lostWrites: 1 });
  });

  it('undoes a write to a read-only file', async () => {
    const disk = await createDisk();
    disk.run(`writeFileSync('f', 'NEW', { mode: 0o400 }); sync('.');`);

    await disk.machine.loseUnsyncedData(1);

    expect(disk.read()).toEqual({ f: '' });
    expect(statSync(join(disk.root, 'f')).mode & 0o777).toBe(0o400);
  });

  it('does not follow a symlink out of the node', async () => {
    const disk = await createWrittenDisk();
    renameSync(join(disk.root, 'data'), join(disk.dir, 'outside'));
    symlinkSync(join(disk.dir, 'outside'), join(disk.root, 'data'));

    const result = await disk.machine.loseUnsyncedData(1);

    expect(result).toEqual({ keptWrites: 0, tornWrites: 0, lostWrites: 0 });
    expect(readFileSync(join(disk.dir, 'outside/f'), 'utf8')).toBe('NEW');
  });

  it('ignores a record that a killed process left incomplete', async () => {
    const disk = await createWrittenDisk();
    const [write = '', removal = ''] = disk
      .listRecords()
      .map((name) => join(disk.dir, 'undo', name));
    truncateSync(write, statSync(write).size - 1);
    truncateSync(removal, 3);

    await disk.machine.loseUnsyncedData(1);

    expect(disk.read()).toEqual({ 'data/f': 'NEW' });
    expect(readdirSync(join(disk.dir, 'undo'))).toEqual([]);
  });
});

describe('the undo records', () => {
  it('are limited in number', async () => {
    const disk = await createDisk();

    disk.run(`const fd = openSync('f', 'w');
      for (let i = 0; i < ${undoLimits.records + 20}; i += 1) writeSync(fd, 'x');`);

    expect(disk.listRecords()).toHaveLength(undoLimits.records);
  });

  it('do not keep deleted files beyond a total size', async () => {
    const disk = await createDisk();
    disk.write({ a: '', b: '' });
    for (const name of ['a', 'b']) truncateSync(join(disk.root, name), undoLimits.bytes);

    disk.run(`fs.rmSync('a'); fs.rmSync('b');`);

    expect(readdirSync(join(disk.dir, 'undo')).filter((name) => name.endsWith('.kept'))).toEqual([
      '2.kept',
    ]);
  });

  it('do not affect the program if they cannot be written', async () => {
    const disk = await createDisk();
    rmSync(join(disk.dir, 'undo'), { recursive: true });

    disk.run(`writeFileSync('f', 'NEW');`);

    expect(disk.read()).toEqual({ f: 'NEW' });
    await expect(disk.machine.loseUnsyncedData(1)).rejects.toThrow('were not being recorded');
  });
});

it('is not part of any program that runs on a node', () => {
  const dist = join(findInstallation().folder!, 'dist');
  const hasFaultCode = (name: string): boolean =>
    /\.[cm]?js$/.test(name) &&
    /syncDelayMs|clockOffsetMs/.test(readFileSync(join(dist, name), 'utf8'));
  const programFiles = readdirSync(join(dist, 'programs'), {
    recursive: true,
    encoding: 'utf8',
  }).filter((name) => !/^(corral|daemon)\//.test(name));

  expect(hasFaultCode('machine-faults.cjs')).toBe(true);
  expect(programFiles).toEqual(expect.arrayContaining(['etcd/main.cjs', 'etcd2/main.cjs']));
  expect(programFiles.filter((name) => hasFaultCode(`programs/${name}`))).toEqual([]);
});

it('confirms a new rule as soon as it gets the signal', async () => {
  const disk = await createDisk();
  const rule = JSON.stringify({ ...healthyMachineRule, id: 'new' });

  const confirmedId = disk.run(`
    fs.writeFileSync('../inside/own/machine/rule.json', '${rule}');
    await new Promise((resolve) => setTimeout(resolve, ${2 * ruleAgeMaxMs}));
    const keepAlive = setInterval(() => {}, 60_000);
    process.on('${confirmationSignal}', () => {
      console.log(fs.readFileSync('../undo/confirmed', 'utf8'));
      clearInterval(keepAlive);
    });
    process.kill(process.pid, '${confirmationSignal}');`);

  expect(confirmedId).toBe('new');
});
