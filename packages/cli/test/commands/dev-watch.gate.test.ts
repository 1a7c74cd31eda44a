// Tests that `corral dev --watch` follows a changing working tree and nodes that come and go, and that
// `corral dev locksmith` deploys both of its programs.
import { appendFileSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';
import { copySources, writeSource } from './source-tree.js';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 120_000 });

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });
const pollOptions = { timeout: 60_000, interval: 250 };
const etcdctlMain = 'packages/etcd/etcd-client/src/etcdctl/main.ts';
const storeMain = 'packages/kv-raft/src/main.ts';

function createTree(): string {
  return copySources(join(createTempHome(onTestFinished), 'tree'));
}

/** Runs `corral dev --watch` until the test ends. Returns a function that reads its output so far. */
function startWatch(tree: string, ...args: readonly string[]): () => string {
  const interrupt = new AbortController();
  let output = '';
  const append = (text: string): void => void (output += text);
  const result = runInProcess(['dev', ...args, '--watch', '--no-check', '--from', tree], {
    home,
    signal: interrupt.signal,
    onStdout: append,
    onStderr: append,
  });
  onTestFinished(async () => {
    interrupt.abort();
    await result;
    await corral('start');
    await corral('fault', 'heal', '--all');
    await corral('dev', '--reset');
  });
  return () => output;
}

/** Changes the program whose source is `file`, so that it prints `text` when it starts. */
function printAtStart(tree: string, file: string, text: string): void {
  writeSource(tree, file, `console.log('${text}');\n${readFileSync(join(tree, file), 'utf8')}`);
}

async function readHashes(program: string): Promise<Readonly<Record<string, unknown>>> {
  const { nodes } = await Cluster.attach(home, 'watched').status({ units: false });
  return Object.fromEntries(nodes.map(({ name, dev }) => [name, dev[program]]));
}

const listBuilds = (output: string): readonly string[] =>
  [...output.matchAll(/ok build +([0-9a-f]{12})/g)].map(([, hash = '']) => hash);

beforeAll(async () => {
  const config = join(home, 'central.yaml');
  writeFileSync(
    config,
    `#cloud-config
coreos:
  update:
    reboot-strategy: etcd-lock
  units:
    - name: etcd2.service
      command: start
`,
  );
  const args = ['--central', '1', '--workers', '1', '--cloud-config', `central=${config}`];
  const { code, stderr } = await corral('up', 'watched', ...args);
  expect(code, stderr).toBe(0);
});

afterAll(async () => {
  await corral('down', '--all');
});

describe('corral dev --watch', () => {
  it('recovers from a failed build when a package is added, and deploys edits to that package', async () => {
    const tree = createTree();
    const runEtcdctl = async () => (await corral('exec', 'n1', '--', 'etcdctl', '-v')).stdout;
    appendFileSync(join(tree, etcdctlMain), `import '@corral/added';\n`);
    const readOutput = startWatch(tree, 'etcdctl');
    await expect.poll(readOutput, pollOptions).toContain('E_DEV_BUILD');

    const exports = { '.': { '@corral/source': './src/index.ts' } };
    writeSource(tree, 'packages/etcd/added/src/index.ts', `console.log('first');\n`);
    writeSource(tree, 'packages/etcd/added/package.json', JSON.stringify({ exports }));
    await expect.poll(runEtcdctl, pollOptions).toContain('first');
    printAtStart(tree, 'packages/etcd/added/src/index.ts', 'second');

    await expect.poll(runEtcdctl, pollOptions).toContain('second');
  });

  it.each([
    { down: 'fault kill w1', up: 'fault heal --all', nodes: [] },
    { down: 'fault pause w1', up: 'fault heal --all', nodes: ['w1', 'n1'] },
    { down: 'node stop w1', up: 'node start w1', nodes: ['w1'] },
    { down: 'fault kill n1', up: 'node start n1', nodes: [] },
    { down: 'stop', up: 'start', nodes: [] },
  ])(
    'deploys the last working build after $down and $up, to the nodes $nodes',
    async ({ down, up, nodes }) => {
      const tree = createTree();
      const readOutput = startWatch(tree, 'kv-raft', ...nodes);
      await expect.poll(readOutput, pollOptions).toContain('is live on');
      expect((await corral(...down.split(' '))).code).toBe(0);
      printAtStart(tree, storeMain, 'edited');
      await expect.poll(() => listBuilds(readOutput()), pollOptions).toHaveLength(2);
      appendFileSync(join(tree, storeMain), 'const = 1;\n');
      await expect.poll(readOutput, pollOptions).toContain('E_DEV_BUILD');

      const { code, stderr } = await corral(...up.split(' '));

      expect(code, stderr).toBe(0);
      const hash = listBuilds(readOutput())[1];
      await expect
        .poll(() => readHashes('etcd2'), pollOptions)
        .toEqual({ n1: nodes.length === 1 ? undefined : hash, w1: hash });
    },
  );

  it('deploys the last working build to a returning node after a later build was rolled back', async () => {
    const tree = createTree();
    const readOutput = startWatch(tree, 'kv-raft');
    await expect.poll(readOutput, pollOptions).toContain('is live on');
    expect((await corral('fault', 'kill', 'w1')).code).toBe(0);
    printAtStart(tree, storeMain, 'edited');
    await expect.poll(() => readOutput().match(/is live on/g), pollOptions).toHaveLength(2);
    writeSource(tree, storeMain, 'process.exit(1);\n');
    await expect.poll(readOutput, pollOptions).toContain('E_DEV_WORSE');

    expect((await corral('fault', 'heal', '--all')).code).toBe(0);

    const hash = listBuilds(readOutput())[1];
    await expect.poll(() => readHashes('etcd2'), pollOptions).toEqual({ n1: hash, w1: hash });
  });

  it('restarts a waiting member with --inspect-brk only if its code has changed', async () => {
    const tree = createTree();
    const readOutput = startWatch(tree, 'kv-raft', 'n1', '--inspect-brk');
    const listResults = () =>
      readOutput().match(/is waiting for a debugger on n1|no change|E_\w+/g);
    const waiting = 'is waiting for a debugger on n1';
    await expect.poll(readOutput, pollOptions).toMatch(/the inspector of n1 listens on 127/);

    printAtStart(tree, etcdctlMain, 'unrelated');
    await expect.poll(listResults, pollOptions).toEqual([waiting, 'no change']);
    printAtStart(tree, storeMain, 'edited');

    await expect.poll(listResults, pollOptions).toEqual([waiting, 'no change', waiting]);
    expect((await corral('dev', '--reset')).code).toBe(0);
  });
});

it("deploys a program with a large dependency, whose files stay in the node's directory", async () => {
  const tree = createTree();
  const library = 'packages/kv-raft/node_modules/large';
  writeSource(tree, `${library}/package.json`, '{}');
  writeSource(
    tree,
    `${library}/index.js`,
    `console.log('unpacked in', require('fs').realpathSync(__dirname));`,
  );
  writeSource(tree, `${library}/words.txt`, 'word\n'.repeat(1_000_000));
  appendFileSync(join(tree, storeMain), `import 'large';\n`);
  onTestFinished(async () => {
    await corral('dev', '--reset');
  });

  const { code, stderr } = await corral('dev', 'kv-raft', 'w1', '--from', tree);

  expect(code, stderr).toBe(0);
  expect((await corral('logs', 'w1')).stdout).toContain(`unpacked in ${realpathSync(home)}/`);
});

describe('corral dev locksmith', () => {
  const readPrograms = async (): Promise<readonly string[]> =>
    Object.keys((await Cluster.attach(home, 'watched').resolve('n1')).dev);

  it('deploys and resets both programs, and describes locksmithctl at the top of its JSON', async () => {
    const { code, stdout, stderr } = await corral('dev', 'locksmith', 'n1', '-o', 'json');
    const deployedPrograms = await readPrograms();
    await corral('dev', '--reset', 'locksmith');

    expect(code, stderr).toBe(0);
    expect(deployedPrograms).toEqual(['locksmithctl', 'locksmithd']);
    expect(JSON.parse(stdout)).toMatchObject({
      schema: 1,
      component: 'locksmithctl',
      program: 'locksmithctl',
      nodes: [{ node: 'n1' }],
      others: [{ component: 'locksmithd', nodes: [{ node: 'n1' }] }],
    });
    expect(await readPrograms()).toEqual([]);
  });

  it('installs locksmithctl on a named node that does not run the daemon', async () => {
    const { code, stdout, stderr } = await corral('dev', 'locksmith', 'w1');
    await corral('dev', '--reset', 'locksmith');

    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^locksmithctl \w+ is installed on w1 .*\n$/);
    expect(stderr).toContain('w1 does not run locksmithd: skipped');
  });

  it('deploys an edit to the daemon with --watch, and opens its inspector with --inspect', async () => {
    const tree = createTree();
    const readOutput = startWatch(tree, 'locksmith', '--inspect');
    await expect.poll(readOutput, pollOptions).toMatch(/the inspector of n1 listens|E_USAGE/);
    expect(readOutput()).toContain('the inspector of n1 listens');

    printAtStart(tree, 'packages/coreos/locksmith/src/locksmithd/main.ts', 'edited daemon');

    await expect
      .poll(async () => (await corral('logs', '--unit', 'locksmithd')).stdout, pollOptions)
      .toContain('edited daemon');
  });
});
