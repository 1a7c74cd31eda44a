// Containers where no keeper is: they run on without one, and the engine knows them by their labels.
// The code that talks to the engine is loaded when it is asked: other commands do not wait for it.
import { connectEngine, withoutEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import type {
  ChosenPlan,
  ClusterProvider,
  Environment,
  PrepareOptions,
} from '../../model/runtime/provider.js';
import type { ClusterPlan, ClusterSpec } from '../../model/plan/cluster-plan.js';
import { ClusterState, canonicalPath, readPlans } from '../../model/home/state.js';
import { checkSpec } from '../../model/make-plan/check-spec.js';
import { describeEtcd, findEtcd } from '../machine/real-etcd.js';
import { clusterFilter, keyOf } from './engine/labels.js';

export class DockerProvider implements ClusterProvider {
  readonly #environment: Environment;
  #engine: Promise<Engine> | undefined;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  async choose(home: string, spec: ClusterSpec): Promise<ChosenPlan> {
    const { chooseDockerPlan } = await import('./choose-plan.js');
    checkSpec(spec);
    const etcd = spec.store === 'etcd' ? await findEtcd(spec, this.#environment) : undefined;
    const { belongings, namesOnEngine } = await import('./engine/clusters.js');
    const engine = await this.#connect();
    const key = { home: canonicalPath(home), name: spec.name };
    const found = await belongings(engine, clusterFilter(key));
    // One that has its folder is there: it may be asked what would follow it.
    const isLost = !new ClusterState(home, spec.name).exists;
    if (isLost && Object.values(found).flat().length > 0) {
      const isWhole = (await namesOnEngine(engine, key.home)).whole.includes(spec.name);
      throw new ClusterError(
        'E_CLUSTER_EXISTS',
        `"${spec.name}" has no state directory, but still has Docker resources`,
        { remedies: [isWhole ? 'corral ls  # recovers the cluster' : 'corral gc  # removes them'] },
      );
    }
    return chooseDockerPlan(engine, key.home, spec, readPlans(home), etcd);
  }

  async prepare(
    home: string,
    spec: ClusterSpec,
    onStep: (step: Step) => void,
    how?: PrepareOptions,
  ): Promise<void> {
    const { buildImages, findNodeImage } = await import('@corral/images');
    const engine = await this.#connect();
    if ((await findNodeImage(engine)) !== undefined) return;
    const { checkControlGroups, readInfo } = await import('./engine/control-groups.js');
    checkControlGroups(engine.address, await readInfo(engine));
    // Nobody waits for an image to hear of a mistake in a file.
    await this.choose(home, spec);
    const environment = this.#environment;
    await buildImages(engine, { targets: ['node'], environment, onStep, ...how });
  }

  async systemImage(
    name: string | undefined,
    onStep: (step: Step) => void,
    { mayBuild = true, ...how }: PrepareOptions & { readonly mayBuild?: boolean } = {},
  ): Promise<string> {
    const { buildImages, findNodeImage, nodeImageReference } = await import('@corral/images');
    const engine = await this.#connect();
    if (name !== undefined) {
      const { requireNodeImage } = await import('./container/change-image.js');
      await requireNodeImage(engine, name);
      // A name that means the same image later, where it has one: `latest` does not.
      const { RepoTags: tags } = await engine.docker.getImage(name).inspect();
      return tags.find((tag) => /:[0-9a-f]{12}$/.test(tag)) ?? name;
    }
    if (mayBuild && (await findNodeImage(engine)) === undefined) {
      await buildImages(engine, { targets: ['node'], onStep, ...how });
    }
    return nodeImageReference();
  }

  async preflight(plan: ClusterPlan): Promise<string> {
    const { dockerPreflight } = await import('./choose-plan.js');
    const text = await dockerPreflight(await this.#connect(), plan);
    return plan.etcd === undefined ? text : `${text} · ${describeEtcd(plan.etcd)}`;
  }

  async outlives(state: ClusterState): Promise<boolean> {
    const { hasRunningNode } = await import('./engine/clusters.js');
    return hasRunningNode(await this.#connect(), keyOf(state));
  }

  /** Stopped containers hold the data: without `remove` they stay. */
  async sweep(state: ClusterState, { remove }: { readonly remove: boolean }): Promise<void> {
    if (!remove) return;
    const { destroyCluster } = await import('./engine/clusters.js');
    await destroyCluster(await this.#connect(), keyOf(state));
  }

  #connect(): Promise<Engine> {
    this.#engine ??= connectEngine(this.#environment).then((engine) => {
      if (engine.isLocal) return engine;
      throw new ClusterError(
        'E_UNSUPPORTED_SYSTEM',
        `the Docker daemon at ${engine.address} is on another machine: node ports are published ` +
          "on that machine's loopback address, which cannot be reached from here",
        { remedies: ['use Corral on that machine', withoutEngine] },
      );
    });
    return this.#engine;
  }
}
