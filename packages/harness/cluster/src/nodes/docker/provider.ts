// Manages container clusters without going through a Corral daemon. The containers outlive that
// daemon, and are found by their labels. Most Docker code is imported lazily, so that other
// commands do not wait for it to load.
import { connectEngine } from '@corral/images/engine';
import {
  isLinuxHost,
  readEngineInfo,
  shortenImageReference,
  processRuntimeAdvice,
} from '@corral/images';
import type { Engine } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import type { TakenAddresses } from '../../model/runtime/taken-addresses.js';
import type {
  ChosenPlan,
  ClusterProvider,
  Environment,
  PrepareOptions,
  SystemImageOptions,
} from '../../model/runtime/provider.js';
import type { ClusterPlan, ClusterSpec } from '../../model/plan/cluster-plan.js';
import { ClusterState, canonicalPath, readPlans } from '../../model/state/cluster-state.js';
import { checkSpec } from '../../model/planner/check-spec.js';
import { suggestCorralStore } from '../../model/planner/up-command.js';
import { describeEtcd, findEtcd } from '../host/real-etcd.js';
import { clusterFilter, toClusterKey } from './engine/labels.js';
import { requireHostImages } from './images/host-images.js';
import { findHostEtcd } from '../../model/plan/replacements.js';

export class DockerProvider implements ClusterProvider {
  readonly #environment: Environment;
  #engine: Promise<Engine> | undefined;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  async choose(
    home: string,
    spec: ClusterSpec,
    taken: readonly TakenAddresses[] = [],
  ): Promise<ChosenPlan> {
    const { chooseDockerPlan } = await import('./choose-plan.js');
    checkSpec(spec);
    if (spec.store === 'etcd' && spec.replace?.['kv-raft'] === undefined && !isLinuxHost())
      throw hostEtcdError(spec);
    const etcd = spec.store === 'etcd' ? await findEtcd(spec, this.#environment) : undefined;
    const { listResources, listClusterNames } = await import('./engine/cluster-resources.js');
    const engine = await this.#connect();
    const key = { home: canonicalPath(home), name: spec.name };
    const resources = await listResources(engine, clusterFilter(key));
    // Docker resources count as leftovers only if the state directory is gone. Otherwise the
    // cluster still exists, and the caller may be planning its replacement.
    const lacksStateDir = !new ClusterState(home, spec.name).exists;
    if (lacksStateDir && Object.values(resources).flat().length > 0) {
      const isRecoverable = (await listClusterNames(engine, key.home)).recoverable.includes(
        spec.name,
      );
      throw new ClusterError(
        'E_CLUSTER_EXISTS',
        `"${spec.name}" has no state directory, but still has Docker resources`,
        {
          remedies: [
            isRecoverable ? 'corral ls  # recovers the cluster' : 'corral gc  # removes them',
          ],
        },
      );
    }
    const { explainUnreachableNodes, requireReachableNodes } =
      await import('./engine/reachability.js');
    // `prepare` also fails if the nodes would be unreachable, but by then a cluster that is being replaced is
    // already gone. So fail here if the cluster exists. For a new cluster, only warn, so that a dry run still
    // shows its plan.
    if (!lacksStateDir) await requireReachableNodes(engine, "use Corral on Docker's host");
    const obstacle = await explainUnreachableNodes(engine);
    const networkWarnings =
      obstacle === undefined ? [] : [{ text: `a boot from here will fail: ${obstacle}` }];
    const chosen = await chooseDockerPlan(engine, key.home, spec, readPlans(home), { etcd, taken });
    const imageWarnings = await requireHostImages(engine, chosen.plan.loadImage ?? []);
    return { ...chosen, warnings: [...chosen.warnings, ...imageWarnings, ...networkWarnings] };
  }

  async prepare(
    home: string,
    spec: ClusterSpec,
    onStep: (step: Step) => void,
    options?: PrepareOptions,
  ): Promise<void> {
    const { findNodeImage } = await import('@corral/images');
    const engine = await this.#connect();
    const { requireReachableNodes } = await import('./engine/reachability.js');
    await requireReachableNodes(engine, processRuntimeAdvice);
    if ((await findNodeImage(engine)) !== undefined) return;
    const { checkCgroups } = await import('./engine/cgroups.js');
    checkCgroups(engine.address, await readEngineInfo(engine));
    // Validate the spec first, so that the user does not wait for an image build to learn of a
    // configuration error.
    await this.choose(home, spec);
    const { buildNodeImage } = await import('./images/node-image.js');
    await buildNodeImage(engine, { environment: this.#environment, onStep, ...options });
  }

  async systemImage(
    name: string | undefined,
    onStep: (step: Step) => void,
    { mayBuild = true, needsDisks, ...options }: SystemImageOptions = {},
  ): Promise<string> {
    const { findNodeImage, nodeImageReference } = await import('@corral/images');
    const engine = await this.#connect();
    if (name !== undefined) {
      const { requireNodeImage } = await import('./container/change-image.js');
      await requireNodeImage(engine, name, needsDisks);
      // Prefer the content-hash tag, which will still name the same image later. `latest` may not.
      const { RepoTags: tags } = await engine.docker.getImage(name).inspect();
      const names = engine.isPodman ? tags.map(shortenImageReference) : tags;
      return names.find((tag) => /:[0-9a-f]{12}$/.test(tag)) ?? name;
    }
    if (mayBuild && (await findNodeImage(engine)) === undefined) {
      const { buildNodeImage } = await import('./images/node-image.js');
      await buildNodeImage(engine, { environment: this.#environment, onStep, ...options });
    }
    return nodeImageReference();
  }

  async preflight(plan: ClusterPlan): Promise<string> {
    const { dockerPreflight } = await import('./choose-plan.js');
    const summary = await dockerPreflight(await this.#connect(), plan);
    const etcd = findHostEtcd(plan);
    return etcd === undefined ? summary : `${summary} · ${describeEtcd(etcd)}`;
  }

  async rebindMounts(state: ClusterState, plan: ClusterPlan, signal?: AbortSignal): Promise<void> {
    const { rebindMounts } = await import('./container/rebind-mounts.js');
    const { toNodeError } = await import('./engine/removal.js');
    const engine = await this.#connect();
    const key = toClusterKey(state);
    for (const node of plan.nodes) {
      signal?.throwIfAborted();
      await rebindMounts({ engine, key, plan, node, clusterDir: state.dir }).catch(
        (error: unknown) => {
          throw toNodeError(node.name, 'given its moved mounts', error);
        },
      );
    }
  }

  async prepareStart(
    state: ClusterState,
    onStep: (step: Step) => void,
    signal?: AbortSignal,
  ): Promise<string | undefined> {
    if (!state.isVerified) return undefined;
    const { prepareReplacements } = await import('./removed-containers.js');
    const requireImage = () => this.systemImage(undefined, onStep, { signal });
    return prepareReplacements(
      await this.#connect(),
      toClusterKey(state),
      state.readPlan(),
      requireImage,
    );
  }

  async measureData(state: ClusterState, node?: string): Promise<number> {
    const { measureData } = await import('./data-size.js');
    return measureData(await this.#connect(), toClusterKey(state), state.readPlan(), node);
  }

  async hasRunningNodes(state: ClusterState): Promise<boolean> {
    const { hasRunningNode } = await import('./engine/cluster-resources.js');
    return hasRunningNode(await this.#connect(), toClusterKey(state));
  }

  /**
   * With `remove`, deletes the cluster's Docker resources. Otherwise the stopped containers stay, because
   * they hold the data.
   */
  async sweep(state: ClusterState, { remove }: { readonly remove: boolean }): Promise<void> {
    if (!remove) return;
    const { destroyCluster } = await import('./engine/cluster-resources.js');
    await destroyCluster(await this.#connect(), toClusterKey(state));
  }

  #connect(): Promise<Engine> {
    this.#engine ??= connectEngine(this.#environment).then((engine) => {
      if (engine.isLocal) return engine;
      throw new ClusterError(
        'E_UNSUPPORTED_SYSTEM',
        `the Docker daemon at ${engine.address} is on another machine: node ports are published ` +
          "on that machine's loopback address, which cannot be reached from here",
        { remedies: ['use Corral on that machine', processRuntimeAdvice] },
      );
    });
    return this.#engine;
  }
}

function hostEtcdError(spec: ClusterSpec): ClusterError {
  return new ClusterError(
    'E_UNSUPPORTED_SYSTEM',
    "--store etcd needs Linux: container nodes run this machine's etcd binary, and can run only Linux programs",
    {
      remedies: [suggestCorralStore(spec), 'use the dev container, which runs Linux'],
    },
  );
}
