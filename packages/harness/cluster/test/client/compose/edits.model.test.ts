// Applies seeded sequences of edits, rebuilds and rollbacks to a Compose project with two similar services, and
// compares each translation with a model of what has changed. CORRAL_SEEDS sets the number of sequences.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { choose, seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import type { Service } from '../../../src/client/compose/config.js';
import type { ServiceImage } from '../../../src/client/compose/images.js';
import { translateProject } from '../../../src/client/compose/translate.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

/** The value, from 0 to 2, of each thing that a user can change about a service. */
type Settings = Readonly<Record<(typeof aspects)[number], number>>;
type Project = Readonly<Record<ServiceName, Settings>>;
type ServiceName = keyof typeof nodesByService;

/** A change to one of these needs a new container. */
const containerAspects = [
  'code',
  'baseLayer',
  'imageEnvironment',
  'tag',
  'program',
  'argument',
  'environment',
  'user',
  'memory',
  'healthcheck',
  'nodeSysctl',
  'containerSysctl',
  'tmpfs',
  'volume',
  'inlineConfig',
] as const;
/** A change to one of these concerns only the node. */
const nodeAspects = ['restart', 'alias'] as const;
const aspects = [...containerAspects, ...nodeAspects];
const nodesByService = { db: ['db-1', 'db-2'], db2: ['db2'] };
const serviceNames = ['db', 'db2'] as const;
const seeds = Array.from({ length: Number(process.env['CORRAL_SEEDS'] ?? 3) }, (_, i) => i + 1);

function toService(name: ServiceName, settings: Settings, dir: string): Service {
  const file = join(dir, `${name}.conf`);
  writeFileSync(file, `level ${settings.argument}`);
  return {
    image: `db:${settings.tag}`,
    scale: nodesByService[name].length,
    command: [['server', 'monitor', 'agent'][settings.program]!, `--id=${settings.argument}`],
    environment: { MODE: [null, '', 'fast'][settings.environment] ?? null },
    user: `100${settings.user}`,
    mem_limit: String(2 ** (26 + settings.memory)),
    healthcheck: { test: ['CMD', 'true'], interval: `${1 + settings.healthcheck}s` },
    sysctls: {
      'net.core.somaxconn': `100${settings.nodeSysctl}`,
      'kernel.msgmax': `100${settings.containerSysctl}`,
    },
    tmpfs: [`/run:size=${1 + settings.tmpfs}m`],
    volumes: [
      { type: 'volume', target: `/data${settings.volume}` },
      { type: 'volume', target: '/kept' },
      { type: 'bind', source: file, target: '/etc/db.conf', bind: {} },
    ],
    configs: [{ source: name, target: '/etc/inline.conf' }],
    restart: ['no', 'always', 'on-failure'][settings.restart]!,
    networks: { default: { aliases: [`${name}-alias${settings.alias}`] } },
  };
}

function toImage({ tag, baseLayer, code, imageEnvironment }: Settings): ServiceImage {
  const config = { Cmd: ['server'], Env: [`RELEASE=${imageEnvironment}`] };
  return {
    name: `db:${tag}`,
    tag: `db:${tag}`,
    config,
    layers: [`base${baseLayer}`, `code${code}`],
  };
}

function translate(project: Project, dir: string): ClusterSpec {
  const mapServices = <T>(convert: (name: ServiceName) => T): Record<string, T> =>
    Object.fromEntries(serviceNames.map((name) => [name, convert(name)]));
  const { workers, warnings, cloudConfigs, mount, loadImage } = translateProject(
    {
      name: 'app',
      services: mapServices((name) => toService(name, project[name], dir)),
      configs: mapServices((name) => ({ content: `level ${project[name].inlineConfig}` })),
    },
    new Map(serviceNames.map((name) => [name, toImage(project[name])])),
  );
  const compose = join(dir, 'compose.yaml');
  return {
    name: 'x',
    runtime: 'docker',
    central: 1,
    workers: workers.length,
    ignoreUnknown: false,
    compose,
    composeProject: { files: [compose], layout: 3, workers, warnings },
    cloudConfigs,
    mount,
    loadImage,
  };
}

/** Changes every aspect of both services once, in a seeded order, and often returns to an earlier project. */
function generateProjects(seed: number): readonly Project[] {
  const prng = seededPrng(seed);
  const initial = Object.fromEntries(aspects.map((aspect) => [aspect, 0])) as Settings;
  const projects: Project[] = [{ db: initial, db2: initial }];
  const edits = serviceNames.flatMap((name) => aspects.map((aspect) => [name, aspect] as const));
  while (edits.length > 0) {
    const [name, aspect] = edits.splice(prng.below(edits.length), 1)[0]!;
    const project = projects.at(-1)!;
    const value = (project[name][aspect] + 1 + prng.below(2)) % 3;
    projects.push({ ...project, [name]: { ...project[name], [aspect]: value } });
    if (prng.below(3) === 0) projects.push(choose(prng, projects));
  }
  return projects;
}

/** Returns the container of each node in each project of the sequence, with the settings that it came from. */
function listContainers(seed: number) {
  const dir = createTempDir();
  return generateProjects(seed).flatMap((project) =>
    translate(project, dir).composeProject!.workers.map(({ name, container }) => ({
      node: name,
      container,
      settings: project[container.service as ServiceName],
    })),
  );
}

/** Expects two pairs to have the same second element exactly if they have the same first one. */
function expectOneToOne(pairs: readonly (readonly [model: string, actual: string])[]): void {
  const [byModel, byActual] = [new Map<string, string>(), new Map<string, string>()];
  for (const [model, actual] of pairs) {
    expect(actual, model).toBe(byModel.get(model) ?? actual);
    expect(model, actual).toBe(byActual.get(actual) ?? model);
    byModel.set(model, actual);
    byActual.set(actual, model);
  }
}

const pick = (settings: Settings, keys: readonly (keyof Settings)[]): string =>
  keys.map((key) => `${key}=${settings[key]}`).join(' ');

it.for(seeds)(
  'changes the version exactly if the container must be recreated (seed %i)',
  (seed) => {
    const containers = listContainers(seed);

    expectOneToOne(
      containers.map(({ node, container, settings }) => [
        `${node} ${pick(settings, containerAspects)}`,
        `${node} ${container.version}`,
      ]),
    );
    for (const { container } of containers)
      expect(container.files.map(({ text }) => text).join()).toContain(container.version);
  },
);

it.for(seeds)('groups the containers that have the same layers and program (seed %i)', (seed) => {
  expectOneToOne(
    listContainers(seed).map(({ container, settings }) => [
      pick(settings, ['baseLayer', 'code', 'program']),
      container.group,
    ]),
  );
});

it.for(seeds)('keeps the data of volumes and bind mounts (seed %i)', (seed) => {
  expectOneToOne(
    listContainers(seed).flatMap(({ node, container: { diskPaths, sharedDiskPaths }, settings }) =>
      ['/kept', `/data${settings.volume}`, '/etc/db.conf'].map(
        (target) =>
          [
            `${node} ${target}`,
            `${node} ${diskPaths[target] ?? sharedDiskPaths![target]}`,
          ] as const,
      ),
    ),
  );
});

it.for(seeds)('reports and applies each edit, for only the edited nodes (seed %i)', (seed) => {
  const dir = createTempDir();
  const projects = generateProjects(seed);
  let plan = testPlan(translate(projects[0]!, dir));

  for (const [i, project] of projects.slice(1).entries()) {
    const spec = translate(project, dir);
    const editedNodes = serviceNames
      .filter((name) => pick(project[name], aspects) !== pick(projects[i]![name], aspects))
      .flatMap((name) => nodesByService[name]);
    expect(listDifferences(spec, plan).filter((text) => text.includes('definition'))).toEqual(
      editedNodes.length === 0 ? [] : [`the definition or image of ${editedNodes.join(' ')}`],
    );
    expect(listDifferences(spec, plan, false), 'changes that need new nodes').toEqual([]);

    ({ plan } = withCloudConfigs(plan, spec));

    const fresh = testPlan(spec);
    expect(listDifferences(spec, plan)).toEqual([]);
    expect(plan.nodes.map(({ compose }) => compose)).toEqual(
      fresh.nodes.map(({ compose }) => compose),
    );
    expect(plan.loadImage).toEqual(fresh.loadImage);
    expect(spec.loadImage).toEqual(
      serviceNames
        .flatMap((name) => nodesByService[name].map(() => `db:${project[name].tag}`))
        .map((tag, slot) => `w${slot + 1}=${tag}`),
    );
  }
});
