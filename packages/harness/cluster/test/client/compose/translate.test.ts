// Tests the translation of Compose's output, and what Corral rejects. compose.gate.test.ts compares real containers.
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listGroups } from '@corral/check/service';
import { describe, expect, it } from 'vitest';
import { ComposeCli } from '../../../src/client/compose/compose-cli.js';
import type { ComposeConfig, Service } from '../../../src/client/compose/config.js';
import {
  requireConfinedConfig,
  requireConfinedSources,
} from '../../../src/client/compose/confinement.js';
import { listFindings } from '../../../src/client/compose/findings.js';
import { guessProgram } from '../../../src/client/compose/program.js';
import { planStorage } from '../../../src/client/compose/storage.js';
import { translateProject } from '../../../src/client/compose/translate.js';
import { resolvePartialSpec, withComposeProject } from '../../../src/client/resolve-spec.js';
import {
  chooseClientNodes,
  selectComposeServices,
} from '../../../src/client/services/compose-targets.js';
import { parseClusterFile } from '../../../src/model/cluster-file/parse.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import type { ComposeLayout } from '../../../src/model/plan/compose-plan.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

type Services = Readonly<Record<string, Service>>;

const config = {
  Entrypoint: ['docker-entrypoint.sh'],
  Cmd: ['db-server'],
  ExposedPorts: { '7000/tcp': {}, '53/udp': {} },
};
const toImage = (name = 'db') => ({ name, tag: name, config, layers: [name] });
const data = { type: 'volume', source: 'data', target: '/data' };
const bind = (source: string) => ({ type: 'bind', source, target: '/x', bind: {} });

function toSpec(
  services: Services,
  file = '/app/compose.yaml',
  layout: ComposeLayout = 3,
): ClusterSpec {
  const images = new Map(
    Object.entries(services).map(([name, { image }]) => [name, toImage(image)]),
  );
  const { workers, warnings, ports, ...fields } = translateProject(
    { name: 'app', services },
    images,
    { files: [file], layout, warnings: [] },
  );
  const composeProject = { files: [file], layout, workers, warnings };
  return {
    name: 'x',
    runtime: 'docker',
    central: 1,
    workers: workers.length,
    ignoreUnknown: false,
    compose: file,
    composeProject,
    publish: [
      ...new Set(
        ports.map(
          ({ target, port, hostPorts }) =>
            `${target}=${[...hostPorts.slice(0, 1), port].join(':')}`,
        ),
      ),
    ],
    ...fields,
  };
}

describe('the translation', () => {
  it('gives each container a unique node name that no command reserves', () => {
    const spec = toSpec({
      db: { scale: 2 },
      'db-2': {},
      client: {},
      n1: {},
      off: { deploy: { replicas: 0 } },
    });

    expect(
      testPlan(spec)
        .nodes.map(({ name }) => name)
        .join(' '),
    ).toBe('corral-etcd client-1 db-1 db-2-1 db-2 n1');
    expect(spec.composeProject?.warnings).toHaveLength(2);
  });

  it('publishes the ports of a group on each member', () => {
    const { publish } = toSpec({
      a: {
        ports: [
          { target: 80, published: '8000' },
          { target: 54, protocol: 'udp' },
        ],
      },
      b: {},
      c: { image: 'web' },
    });

    expect(publish).toEqual(['w1=8000:80', 'w1=7000', 'w2=80', 'w2=7000', 'w3=7000']);
  });

  it.each([
    [{}, /IntervalSec=0.*Restart=no/],
    [{ restart: 'unless-stopped' }, /Restart=always/],
    [{ restart: 'on-failure:3' }, /StartLimitBurst=4.*Restart=on-failure/],
    [{ restart: 'always', deploy: { restart_policy: { condition: 'none' } } }, /Restart=no/],
    [{ deploy: { restart_policy: { condition: 'on-failure', max_attempts: 1 } } }, /Burst=2/],
    [{ expose: ['20-22'] }, /"sshd.socket"/],
    [{ stop_grace_period: '1m30s' }, /TimeoutStopSec=100/],
  ])('writes the unit for %j', (db, pattern) => {
    expect(toSpec({ db }).cloudConfigs.w1?.text).toMatch(pattern);
  });

  it("puts no volume at an image's VOLUME that is a tmpfs", () => {
    const image = { ...toImage(), config: { Volumes: { '/a': {}, '/b/': {} } } };

    const { entries } = planStorage({ name: 'app' }, { tmpfs: ['/a:size=1m'] }, image, 3);

    expect(entries.map(({ target }) => target)).toEqual(['/b']);
  });

  it('makes one copy of a file that is mounted twice, and in an older layout another after an edit', () => {
    const file = join(createTempDir(), 'db.conf');
    const volumes = [bind(file), { ...bind(file), target: '/y', read_only: true }];
    const listCopies = (text: string): readonly string[] => {
      writeFileSync(file, text);
      return planStorage({ name: 'app' }, { volumes }, toImage(), 2).entries.map(
        ({ path }) => path,
      );
    };

    const [first, second] = listCopies('old');

    expect(second).toBe(first);
    expect(listCopies('new')).not.toContain(first);
  });

  it('keeps similar paths apart on the disk', () => {
    const volumes = ['/a/b', '/a_b', '/a b/'].map((target) => ({ type: 'volume', target }));

    const { diskPaths = {} } = testPlan(toSpec({ db: { volumes } })).nodes[1]?.compose ?? {};

    expect(new Set(Object.values(diskPaths)).size).toBe(3);
  });
});

describe('an edit', () => {
  const db = { ports: [{ target: 7000, published: '1234' }] };
  const plan = testPlan(toSpec({ db }));

  it.each([
    ['the definition or image of db', true, toSpec({ db: { ...db, environment: { A: 'b' } } })],
    ['the definition or image of db', true, toSpec({ db: { ...db, restart: 'always' } })],
    ['the ports of db', true, toSpec({ db: {} })],
    ['the ports of db', true, toSpec({ db: { ports: [{ target: 7000, published: '1235' }] } })],
    ['the memlock limit of db', false, toSpec({ db: { ...db, ulimits: { memlock: -1 } } })],
    ['nodes: db -> db2', false, toSpec({ db2: db })],
    ['nodes: db -> db ui', false, toSpec({ db, ui: {} })],
    [
      'the bind mounts of db',
      false,
      toSpec({ db: { ...db, volumes: [bind(import.meta.dirname)] } }),
    ],
    [
      'compose: /app/compose.yaml -> /other/compose.yaml',
      false,
      toSpec({ db }, '/other/compose.yaml'),
    ],
  ])('is reported as "%s", and a start applies it: %s', (text, isApplied, spec) => {
    expect(listDifferences(spec, plan)).toContain(text);
    expect(listDifferences(spec, plan, false).length === 0).toBe(isApplied);
    if (isApplied) expect(listDifferences(spec, withCloudConfigs(plan, spec).plan)).toEqual([]);
  });
});

it('finds and applies the edits between any two versions of a service', () => {
  const after = (condition: string, required = true) => ({
    depends_on: { ui: { condition, required } },
  });
  const versions: readonly Service[] = [
    {},
    { ports: [{ target: 80, published: '8000' }] },
    { networks: { back: null } },
    after('service_started'),
    after('service_started', false),
    after('service_completed_successfully'),
    { ulimits: { memlock: -1 } },
    { ulimits: { memlock: 2 ** 30 } },
    { volumes: [bind(import.meta.dirname)] },
    { volumes: [bind(join(import.meta.dirname, '..'))] },
  ];
  const firstWithNewNodes = 6;
  const specs = versions.map((db) => toSpec({ db, ui: { image: 'ui' } }));

  for (const [i, plan] of specs.map((spec) => testPlan(spec)).entries()) {
    for (const [j, spec] of specs.entries()) {
      const needsNewNodes = i !== j && Math.max(i, j) >= firstWithNewNodes;
      const edit = JSON.stringify([versions[i], versions[j]]);
      expect(listDifferences(spec, plan).length > 0, edit).toBe(i !== j);
      expect(listDifferences(spec, plan, false).length > 0, edit).toBe(needsNewNodes);
      if (!needsNewNodes)
        expect(listDifferences(spec, withCloudConfigs(plan, spec).plan), edit).toEqual([]);
    }
  }
});

it('finds no edit in a cluster whose release did not store the networks', () => {
  const spec = toSpec({ db: {} });
  const text = JSON.stringify(testPlan(spec), (key, value: unknown) =>
    key === 'networks' ? undefined : value,
  );

  expect(listDifferences(spec, JSON.parse(text) as ClusterPlan)).toEqual([]);
});

it.each([
  [2, '9c85122a024ad217'],
  [3, '68daf7543df81b4f'],
] as const)(
  'keeps the version of a container in layout %i, so that an update of Corral does not replace it',
  (layout, version) => {
    const db = {
      init: true,
      user: 'db',
      command: ['serve'],
      mem_limit: '1024',
      cap_add: ['IPC_LOCK'],
      volumes: [data, bind('/nowhere'), { type: 'tmpfs', target: '/tmp' }],
      configs: [{ source: 'inline' }],
    };

    expect(toSpec({ db }, undefined, layout).composeProject?.workers[0]?.container.version).toBe(
      version,
    );
  },
);

it('needs new nodes once a volume is shared', () => {
  const db = { volumes: [data] };

  const differences = listDifferences(
    toSpec({ db, ui: db }),
    testPlan(toSpec({ db, ui: {} })),
    false,
  );

  expect(differences).toContain('the shared volumes of db ui');
});

it('needs new nodes exactly if the set of shared volumes changes', () => {
  const lists = [[], ['a'], ['b'], ['a', 'b'], ['b', 'a'], ['a', 'c'], ['a', 'a']];
  const share = (sources: readonly string[]): ClusterSpec => {
    const volumes = sources.map((source, i) => ({ ...data, source, target: `/data${i}` }));
    return toSpec({ db: { volumes }, ui: { volumes }, other: {} });
  };

  for (const before of lists) {
    for (const after of lists) {
      const isSame = [...before, ...after].every(
        (source) => before.includes(source) && after.includes(source),
      );
      expect(
        listDifferences(share(after), testPlan(share(before)), false).slice(0, 1),
        `from [${before.join()}] to [${after.join()}]`,
      ).toEqual(isSame ? [] : ['the shared volumes of db ui']);
    }
  }
});

describe('the findings', () => {
  const find = (services: Services, rest: Partial<ComposeConfig> = {}) =>
    listFindings({ name: 'app', services, ...rest });

  it.each<[string, Service, Partial<ComposeConfig>?]>([
    ['privileged', { privileged: true }],
    ['future_key', { future_key: 1 }],
    ['cap_add SYS_TIME', { cap_add: ['CAP_IPC_LOCK', 'SYS_TIME'] }],
    ['security_opt seccomp=x.json', { security_opt: ['no-new-privileges', 'seccomp=x.json'] }],
    ['bind /x', { volumes: [{ ...bind('/nowhere/docker.sock'), read_only: true }] }],
    ['bind /x', { volumes: [{ type: 'bind', source: '/nowhere', target: '/x' }] }],
    ['volume data', { volumes: [data] }, { volumes: { data: { driver_opts: { type: 'nfs' } } } }],
    ['networks.n.ipv4_address', { networks: { n: { ipv4_address: '10.0.0.2' } as object } }],
    ['volume data', { volumes: [data] }, { volumes: { data: { driver: 'nfs' } } }],
    ['volume data', { volumes: [{ ...data, volume: { subpath: 'a' } }] }],
    ['bind /x', { volumes: [{ ...bind('/nowhere'), bind: { create_host_path: false } }] }],
    ['bind /x', { volumes: [{ ...bind('/nowhere'), bind: { propagation: 'rslave' } }] }],
    ['restart', { restart: 'sometimes' }],
    ['configs c', { configs: [{ source: 'c' }] }, { configs: { c: { file: '/nowhere' } } }],
    ['host port 80', { ports: [8, 9].map((target) => ({ target, published: '80' })) }],
    ['host port 80', { scale: 2, ports: [{ target: 8, published: '80' }] }],
    ['secrets s', { secrets: [{ source: 's' }] }, { secrets: { s: { environment: 'UNSET' } } }],
  ])('reject %s, with a reason and a remedy', (key, db, rest) => {
    expect(find({ db }, rest).errors).toEqual([expect.stringMatching(`^db: ${key}: .+; .+`)]);
  });

  const port = (published: string, protocol = 'tcp') => ({
    ports: [{ target: 8, published, protocol }],
  });

  it.each<[Service, Service, string]>([
    [port('80'), port('80'), 'error'],
    [port('80'), port('80', 'udp'), ''],
    [port('80'), { ...port('80'), scale: 0 }, ''],
    [port('80-82'), { ...port('80-82'), scale: 2 }, ''],
  ])('for %j beside %j are "%s"', (a, b, expected) => {
    expect(find({ a, b }).errors.length > 0 ? 'error' : '').toBe(expected);
  });

  it('accept a missing directory that a job fills for a service', () => {
    const job = { volumes: [bind('/nowhere/certificates')] };

    const { errors } = find({
      job,
      db: { ...job, depends_on: { job: { condition: 'service_completed_successfully' } } },
    });

    expect(errors).toEqual([]);
  });

  it('only warn of differences that are usually harmless', () => {
    const volumes = [bind(import.meta.dirname)];

    const { errors, warnings } = find({
      a: { logging: { driver: 'none' }, networks: { front: null }, volumes },
      b: { ports: [{ target: 53, protocol: 'udp' }], networks: { back: null }, volumes },
    });

    expect(errors).toEqual([]);
    expect(warnings.join('\n')).toMatch(
      /^a: logging.*\na, b: networks.*\na, b: bind .*copy of \/.*compose,.*\nb: port 53.*$/,
    );
  });
});

describe('the targets of a check', () => {
  const select = (services: Services, requested?: readonly string[]) => {
    const statuses = [
      { name: 'done', userUnits: [{ name: 'done.service', state: 'completed' } as const] },
      { name: 'down', userUnits: [{ name: 'down.service', state: 'failed' } as const] },
    ];
    const plan = testPlan(toSpec(services));
    const selection = selectComposeServices(plan.nodes, statuses, requested);
    return { ...selection, clientNodes: chooseClientNodes(plan, selection.services) };
  };
  const ui = { image: 'ui', depends_on: { job: { condition: 'service_completed_successfully' } } };

  it.each([
    [{}, 'db-server'],
    [{ command: ['--replica-of', 'a'] }, 'db-server'],
    [{ command: ['/usr/bin/db-server', 'follower'] }, 'db-server'],
    [{ command: ['sh', '-ec', 'sleep 1; A=/b exec gosu db db-server -x'] }, 'db-server'],
    [{ command: ['db-server', 'a.conf', '--sentinel'] }, 'db-server sentinel'],
    [{ command: ['db-server', 'init'] }, 'db-server init'],
    [{ command: ['sh', '-c', 'a && db-server 2>&1 & db-cli join; wait'] }, 'db-server'],
    [{ command: ['python3', '-u', 'client.py'] }, 'client.py'],
    [{ entrypoint: ['bash', '/node1.sh'] }, 'node.sh'],
    [{ command: ['npm', 'run', 'api'] }, 'api'],
    [{ command: ['npm', 'run', '--silent', 'worker', '--', '--id', 'a'] }, 'worker'],
    [{ command: ['yarn', 'start:api'] }, 'start:api'],
    [{ command: ['bundle', 'exec', 'rails', 'server'] }, 'rails server'],
    [{ command: ['uv', 'run', 'python', '-u', 'jobs.py'] }, 'jobs.py'],
    [{ command: ['celery', '-A', 'shop', 'beat'] }, 'shop beat'],
    [{ command: ['php', 'artisan', 'queue:work'] }, 'artisan queue:work'],
    [{ command: ['node', 'dist/apps/worker/main.js'] }, 'worker/main.js'],
    [{ command: ['node', './main.js'] }, 'main.js'],
  ])('regard %j as the program "%s"', (service, program) => {
    expect(guessProgram(service, toImage())).toBe(program);
  });

  it('are all services but the jobs, and the client gets the largest group', () => {
    const services = {
      primary: { build: { context: '/app' } },
      etcd: { scale: 2 },
      monitor: { command: ['watch'], scale: 2 },
      job: {},
      done: {},
      ui,
    };

    expect(select(services)).toMatchObject({
      units: ['compose-etcd.service', 'monitor.service', 'primary.service', 'ui.service'],
      clientNodes: ['etcd-1', 'etcd-2', 'primary'],
    });
    expect(select(services, ['ui.service', 'etcd']).units).toEqual([
      'compose-etcd.service',
      'ui.service',
    ]);
    expect(() => select(services, ['job'])).toThrow('"job" is not a service that keeps running');
  });

  it.each([
    [false, ['a.service']],
    [true, ['a.service', 'down.service']],
  ])('with a failed dependency whose "required" is %s are %j', (required, units) => {
    const a = { depends_on: { down: { condition: 'service_started', required } } };

    expect(select({ a, down: {} }).units).toEqual(units);
  });

  const withVolume = (name: string, command: readonly string[]) => ({
    command,
    volumes: [{ type: 'volume', source: name, target: '/data' }],
  });

  it.each([
    [undefined, ['a b (guessed)', 'c', 'd']],
    [
      ['a', 'b'],
      ['a b', 'c', 'd'],
    ],
    [['a'], ['a', 'b', 'c', 'd']],
    [
      ['a', 'c'],
      ['a c', 'b', 'd'],
    ],
    [
      ['a', 'd'],
      ['a', 'b', 'c', 'd'],
    ],
  ])('with the named services %j form the groups %j', (requested, groups) => {
    const { services } = select(
      {
        a: withVolume('a', ['db']),
        b: withVolume('b', ['db']),
        c: withVolume('c', ['standby']),
        d: { command: ['monitor'], scale: 2 },
      },
      requested,
    );

    expect(
      listGroups(services).map((group) =>
        [...group.map(({ name }) => name), ...(group[0]?.isGroupGuessed ? ['(guessed)'] : [])].join(
          ' ',
        ),
      ),
    ).toEqual(groups);
  });
});

describe('the Compose file of a cluster file that was not named', () => {
  function createProject(): string {
    const dir = join(realpathSync(createTempDir()), 'project');
    mkdirSync(dir);
    symlinkSync('..', join(dir, 'link'));
    return dir;
  }

  it.each([
    'include: [other.yaml]',
    'services: { a: { extends: { file: other.yaml, service: a } } }',
    'x: &x { env_file: [{ path: ../env }] }\nservices: { a: { <<: *x } }',
    'services: { a: { env_file: $HOME/env } }',
    'services: { a: { label_file: ../project2/labels } }',
    'services: {}\n---\nservices: { a: { env_file: [env, link/env] } }',
  ])('cannot have %j', (text) => {
    const dir = createProject();
    const check = (content: string): void => {
      writeFileSync(join(dir, 'compose.yaml'), content);
      requireConfinedSources([join(dir, 'compose.yaml')], dir);
    };

    check('services: { a: { env_file: env, extends: { service: b } } }');
    expect(() => check(text)).toThrow('only a file that is named with --config');
  });

  it('cannot mount or build anything outside its directory', () => {
    const dir = createProject();
    const check = (db: Service) => () =>
      requireConfinedConfig({ name: 'app', services: { db } }, dir);

    expect(check({ volumes: [bind(`${dir}/conf`)], build: { context: dir } })).not.toThrow();
    expect(check({ scale: 0, build: { context: `${dir}/link` } })).toThrow('may be outside');
    expect(check({ volumes: [bind(`${dir}/link`)] })).toThrow('may be outside');
    expect(check({ build: { context: dir, dockerfile: '../Dockerfile' } })).toThrow(
      'may be outside',
    );
  });
});

describe('the version of Compose', () => {
  function find(version: string): Promise<ComposeCli> {
    const dir = createTempDir();
    writeFileSync(join(dir, 'docker-compose'), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 });
    return ComposeCli.find([], { environment: { PATH: dir } });
  }

  it.each([
    ['1.29.2', 'needs Docker Compose 2 or later, but docker-compose is version 1.29.2'],
    ['v2.24.7', 'version 2.24.7, whose "config" command leaves env_file unresolved'],
    ['2.25.0-desktop.1', 'prints YAML'],
  ])('%s is rejected with its cause', async (version, message) => {
    await expect(find(version)).rejects.toThrow(message);
  });

  it('of the plugin is named as the cause, even if Compose 1 is also installed', async () => {
    const dir = createTempDir();
    writeFileSync(join(dir, 'docker'), '#!/bin/sh\necho 2.25.0\n', { mode: 0o755 });
    writeFileSync(join(dir, 'docker-compose'), '#!/bin/sh\necho 1.29.2\n', { mode: 0o755 });

    await expect(ComposeCli.find([], { environment: { PATH: dir } })).rejects.toThrow('2.25.0');
  });

  it.each(['2.24.6', '2.26.0', '5.0.0'])('%s is accepted', async (version) => {
    await expect(find(version)).resolves.toBeInstanceOf(ComposeCli);
  });
});

it.each([
  ['linux/amd64', 'linux/amd64'],
  ['', undefined],
])(
  'gives DOCKER_DEFAULT_PLATFORM=%s to the services without a platform',
  async (value, platform) => {
    const dir = createTempDir();
    const output = JSON.stringify({
      name: 'app',
      services: { a: {}, b: { platform: 'linux/arm' } },
    });
    const script = `#!/bin/sh\n[ "$1" = version ] && echo 2.26.0 || echo '${output}'\n`;
    writeFileSync(join(dir, 'docker-compose'), script, { mode: 0o755 });
    const environment = { PATH: dir, DOCKER_DEFAULT_PLATFORM: value };

    const result = await (await ComposeCli.find([], { environment })).readConfig();

    expect(result.config.services).toEqual({ a: { platform }, b: { platform: 'linux/arm' } });
  },
);

it('rejects the options that the Compose file would override', async () => {
  const { spec } = await resolvePartialSpec('library', {
    compose: 'x.yaml',
    workers: 2,
    publish: ['80'],
  });

  await expect(withComposeProject(spec, {})).rejects.toThrow(
    'combined with --workers or --publish:',
  );
});

it('recognizes a Compose file that is given as a cluster file', () => {
  expect(() =>
    parseClusterFile({ file: 'c.yaml', text: 'name: a\nservices: {}\nvolumes: {}' }),
  ).toThrow('this is a Compose file');
});
