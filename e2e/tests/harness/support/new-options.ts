// The tests that new-options.test.ts and new-options.nightly.test.ts run on different runtimes.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster, buildPrograms } from '@corral/cluster';
import type { ClusterSpec, RuntimeKind } from '@corral/cluster';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { useNodeImage } from '@corral/cluster/testing';
import { test, testHome } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { Debugger } from '../../../support/debugger.js';
import { canBoot } from '../../../support/each-runtime.js';
import { readMemberLog } from '../../../support/helpers.js';
import { TreeCopy } from '../../../support/tree-copy.js';

const pollOptions = { timeout: 60_000, interval: 200 };
const suiteOptions = { timeout: 400_000 };

export function describeNewCloudConfigKey(runtime: RuntimeKind): void {
  describe.runIf(canBoot(runtime))(`a new option on ${runtime} nodes`, suiteOptions, () => {
    useNodeImage(runtime);

    const it = test.extend('spec', { runtime, central: 1, workers: 0 });

    it('works as a cloud-config key, on an added and on a restarted node', async ({ cluster }) => {
      using tree = new TreeCopy();
      const path = join(tree.dir, 'worker.yaml');
      const saveFile = (line: string) => {
        const text = `#cloud-config\n${line}\nwrite_files:\n  - { path: /etc/hex, encoding: test-hex, content: "21" }\n`;
        writeFileSync(path, text);
        return { cloudConfig: { file: 'worker.yaml', path, text } };
      };
      const readFiles = async () =>
        (await cluster.exec('w1', ['cat', '/etc/test-motd', '/etc/hex'])).stdout;
      await expect(cluster.addNode('worker', saveFile('test_motd: hello'))).rejects.toThrow(
        'test_motd',
      );

      addMotdKey(tree);
      await deploy(cluster, 'cloudinit', tree);
      await cluster.addNode('worker', saveFile('test_motd: hello'));
      expect(await readFiles()).toBe('hello!');

      saveFile('test_motd: goodbye');
      await cluster.act('w1', 'restart');
      expect(await readFiles()).toBe('goodbye!');

      saveFile('test_modt: typo');
      await expect(cluster.act('w1', 'restart')).rejects.toThrow(
        /^worker.yaml:2:1 .*did you mean .*test.motd/,
      );
      expect(await readFiles()).toBe('goodbye!');
    });
  });
}

export function describeNewFlags(runtime: RuntimeKind): void {
  describe.runIf(canBoot(runtime))(`a new option on ${runtime} nodes`, suiteOptions, () => {
    useNodeImage(runtime);

    const it = test.extend('spec', { runtime, central: 1, workers: 0 });

    test.extend('spec', { runtime, central: 3, workers: 1 })(
      'works as a flag of the store and the proxy, and is rolled back if it fails',
      async ({ cluster }) => {
        using tree = new TreeCopy();
        const set = (name: string, value: string) => up(cluster, { set: { [name]: value } });
        const readGreetings = () =>
          Promise.all(cluster.plan.nodes.map(({ name }) => readGreeting(cluster, name)));
        await expect(set('test-greeting', 'hi')).rejects.toThrow('etcd has no such setting');

        addGreetingFlag(tree);
        await deploy(cluster, 'kv-raft', tree);
        await expect(set('test-greting', 'hi')).rejects.toThrow('did you mean test-greeting?');
        await set('test-greeting', 'hi');
        await set('proxy.test-greeting', 'hello');
        await expect.poll(readGreetings, pollOptions).toEqual(['hi', 'hi', 'hi', 'hello']);

        await expect(set('test-greeting', 'crash')).rejects.toThrow(
          /was rolled back to test-greeting=hi$/,
        );
        await cluster.act('n1', 'reboot');
        await cluster.addNode('central');
        await expect.poll(readGreetings, pollOptions).toEqual(['hi', 'hi', 'hi', 'hello', 'hi']);

        await cluster.stop();
        await set('test-greeting', 'bye');
        await expect
          .poll(readGreetings, pollOptions)
          .toEqual(['bye', 'bye', 'bye', 'hello', 'bye']);

        // Development code must bring the library that hashes passwords.
        const user = await cluster.exec('n1', [
          'env',
          'ETCDCTL_API=3',
          'etcdctl',
          'user',
          'add',
          'ann:secret',
        ]);
        expect(user).toMatchObject({ code: 0 });
      },
    );

    it('works as a flag of the discovery service, which makes tokens expire', async ({
      cluster,
    }) => {
      using tree = new TreeCopy();
      const setTtl = (value: string) => up(cluster, { set: { 'discovery.test-ttl': value } });
      const createToken = async () => (await fetchFromDiscovery(cluster, 'new')).split('/').at(-1);
      const readSize = (token = '') => fetchFromDiscovery(cluster, `${token}/_config/size`);
      await expect(setTtl('1')).rejects.toThrow('discovery-service has no such setting');

      addTokenTtl(tree);
      await deploy(cluster, 'discovery', tree);
      const lastingToken = await createToken();
      await expect(setTtl('soon')).rejects.toThrow('would not start: not a number');
      await setTtl('1');
      const expiringToken = await createToken();
      await expect.poll(() => readSize(expiringToken), pollOptions).toContain('Key not found');
      expect(await readSize(lastingToken)).toContain('"value":"3"');

      await cluster.stop();
      await cluster.start();
      expect(await fetchFromDiscovery(cluster, 'test-ttl')).toBe('1 from main');
      await setTtl('');
      expect(await fetchFromDiscovery(cluster, 'test-ttl')).toBe('undefined from main');
    });

    it('works at the first boot of a cluster with development code', async () => {
      using tree = new TreeCopy();
      for (const change of [addMotdKey, addGreetingFlag, addTokenTtl]) change(tree);
      const devCodeDir = join(tree.dir, 'programs');
      await buildPrograms(tree.dir, devCodeDir);

      await using fresh = await Cluster.up({
        home: testHome,
        isTemporary: true,
        spec: {
          name: `dev-${randomBytes(4).toString('hex')}`,
          runtime,
          central: 1,
          workers: 1,
          ignoreUnknown: false,
          devCodeDir,
          cloudConfigs: {
            worker: { file: 'worker.yaml', text: '#cloud-config\ntest_motd: hello\n' },
          },
          set: { 'test-greeting': 'hi', 'discovery.test-ttl': 60 },
        },
      });

      expect((await fresh.exec('w1', ['cat', '/etc/test-motd'])).stdout).toBe('hello');
      await expect.poll(() => readGreeting(fresh, 'n1'), pollOptions).toBe('hi');
      expect(await fetchFromDiscovery(fresh, 'test-ttl')).toBe('60 from main');
      // Restoring a service's installed code must not start that service.
      await fresh.dev({ component: 'fleetd', text: undefined });
      expect((await fresh.resolve('n1')).units).not.toContainEqual(
        expect.objectContaining({ name: 'fleet.service' }),
      );
    });

    const text = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
  fleet:
    agent_ttl: 40s
  update:
    reboot-strategy: etcd-lock
  units:
    - { name: etcd2.service, command: start }
    - { name: fleet.service, command: start }
    - { name: flanneld.service, command: start }
`;
    test.extend('spec', {
      runtime,
      central: 1,
      cloudConfigs: { central: { file: 'services.yaml', text } },
    })(
      'reaches fleetd, locksmithd and flanneld, each of which accepts a debugger',
      async ({ cluster }) => {
        using tree = new TreeCopy();
        tree.insertAfter(
          'packages/coreos/fleet/src/fleetd/settings.ts',
          `agent_ttl: '30s',`,
          `test_color: '',`,
        );
        const programs = ['fleetd', 'locksmithd', 'flanneld'];
        for (const program of programs) await deploy(cluster, program, tree, true);

        await up(cluster, {
          set: {
            'fleet.test_color': '100% "red"',
            'fleet.agent-ttl': '50s',
            'locksmith.debug': true,
            'flannel.config-patience': 1,
          },
        });

        const environments = [];
        for (const program of programs) {
          const { inspectors = [] } = await deploy(cluster, program, tree, true);
          using client = await Debugger.attach(inspectors[0]?.url ?? '');
          environments.push(await client.evaluate('({ ...process.env })'));
        }
        expect(environments).toMatchObject([
          { FLEET_TEST_COLOR: '100% "red"', FLEET_AGENT_TTL: '50s' },
          { LOCKSMITHD_DEBUG: 'true' },
          { FLANNELD_CONFIG_PATIENCE: '1' },
        ]);
      },
    );
  });
}

function addMotdKey(tree: TreeCopy): void {
  const dir = 'packages/cloudinit/src';
  tree.insertAfter(
    `${dir}/config/schema.ts`,
    'hostname: stringSchema,',
    'test_motd: stringSchema,',
  );
  tree.insertAfter(
    `${dir}/config/decode.ts`,
    `hostname: getString(root, 'hostname'),`,
    `testMotd: getString(root, 'test_motd'),`,
  );
  tree.insertAfter(
    `${dir}/apply/plan.ts`,
    'const decode = createContentDecoder();',
    `steps.push(textFileStep('/etc/test-motd', config.testMotd));`,
  );
  tree.insertAfter(
    `${dir}/read/content.ts`,
    `['b64', decodeBase64],`,
    `['test-hex', (bytes) => ({ ok: true, bytes: Buffer.from(String(bytes), 'hex') })],`,
  );
}

/** The store logs the greeting. It accepts `crash`, but does not start with it. */
function addGreetingFlag(tree: TreeCopy): void {
  const dir = 'packages/kv-raft/src';
  tree.insertAfter(
    `${dir}/config/flags.ts`,
    'const corralFlags = [',
    `...group('corral', [flag('test-greeting', 'text', '', 'a greeting')]),`,
  );
  tree.insertAfter(
    `${dir}/config/config.ts`,
    'const warnings = [...collected.warnings];',
    `warnings.push('the greeting is ' + settings.text('test-greeting'));`,
  );
  tree.insertAfter(
    `${dir}/main.ts`,
    'async function main(): Promise<void> {',
    `if (process.env.ETCD_TEST_GREETING === 'crash') throw new Error('my bug');`,
  );
}

/** The route also shows whether main.ts has run. */
function addTokenTtl(tree: TreeCopy): void {
  const dir = 'packages/discovery-service/src';
  tree.insertAfter(
    `${dir}/config.ts`,
    'const flags = {',
    `testTtl: { name: 'test-ttl', value: 'SECONDS', help: '', parse(text) {
      if (/\\D/.test(text ?? '')) throw new Error('not a number');
      return text;
    } },`,
  );
  tree.insertAfter(
    `${dir}/routes.ts`,
    'app.removeAllContentTypeParsers();',
    `app.get('/test-ttl', () => options.testTtl + ' from ' + options.origin);`,
  );
  tree.insertAfter(
    `${dir}/routes.ts`,
    'String(size.size)).catch(() => undefined);',
    `if (options.testTtl) await store.request('PUT', registryPath + '/' + token + '?dir=true&prevExist=true&ttl=' + options.testTtl);`,
  );
  tree.insertAfter(`${dir}/main.ts`, '...readConfig(),', `origin: 'main',`);
}

async function deploy(cluster: Cluster, name: string, tree: TreeCopy, inspect = false) {
  const component = findComponent(name);
  const { text } = await buildComponent(component, tree.dir);
  return cluster.dev({ component: component.name, text, inspect });
}

/** The library's form of `corral up` for an existing cluster. */
async function up(cluster: Cluster, changes: Partial<ClusterSpec>): Promise<void> {
  const { name, nodes } = cluster.plan;
  const central = nodes.filter(({ role }) => role === 'central').length;
  const spec = {
    name,
    central,
    workers: nodes.length - central,
    cloudConfigs: {},
    ignoreUnknown: false,
  };
  await Cluster.ensure({
    home: dirname(dirname(cluster.folder)),
    spec: { ...spec, kept: ['central', 'worker'], ...changes },
  });
}

async function readGreeting(cluster: Cluster, node: string): Promise<string | undefined> {
  return [...(await readMemberLog(cluster, node)).matchAll(/the greeting is (\w*)/g)].at(-1)?.[1];
}

async function fetchFromDiscovery(cluster: Cluster, path: string): Promise<string> {
  const { discovery } = await cluster.status({ units: false });
  return (await fetch(`${discovery?.url}/${path}`, { headers: { connection: 'close' } })).text();
}
