// Runs seeded sequences of builds, rollbacks, boots and removals on the layer store, and compares the store and the
// images of every node with a model. CORRAL_SEEDS sets the number of sequences.
import { join } from 'node:path';
import { choose, seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { expect, it } from 'vitest';
import { planRemoval } from '../../../../src/nodes/docker/images/removal-plan.js';
import { DataRoot, digest } from '../../../../src/nodes/docker/layer-program/data-root.js';
import { linkImages } from '../../../../src/nodes/docker/layer-program/link-images.js';
import type { HostImage } from '../../../../src/nodes/docker/layer-program/protocol.js';
import { StoreDirectory } from '../../../../src/nodes/docker/layer-program/store-directory.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { describeImage, loadLikeDocker, readMountedLayers } from './fake-docker.js';

/** The words of an image's layers, as for `describeImage`. */
type Build = string;
type Node = { readonly root: DataRoot; readonly builds: Map<string, Build> };
type Cluster = { readonly holder: string; readonly nodes: Node[]; readonly leased: Set<Build> };

const seeds = Array.from({ length: Number(process.env['CORRAL_SEEDS'] ?? 6) }, (_, i) => i + 1);
const stepCount = 60;
const names = ['app:1', 'app:2', 'team/app:1'];
/** These share lower layers, have the same layer at different positions, or are a prefix of one another. */
const builds = ['base lib v1', 'base lib v2', 'base lib', 'base v1', 'other lib v1'];
/** The size that `loadLikeDocker` gives each layer. */
const layerBytes = 10;

/** Two images share a layer only if they also share all layers below it. */
function countLayers(images: Iterable<Build>): number {
  const listStacks = (build: Build): readonly string[] =>
    build.split(' ').map((_, i, words) => words.slice(0, i + 1).join());
  return new Set([...images].flatMap(listStacks)).size;
}

class Simulation {
  readonly #dir = createTempDir();
  readonly #store = new StoreDirectory(createTempDir());
  readonly #prng: Prng;
  /** With containerd's image store, an image has another ID on the host than on a node. */
  readonly #usesContainerd: boolean;
  readonly #hostBuilds = new Map<string, Build>();
  readonly #stored = new Set<Build>();
  readonly #clusters: Cluster[];
  #clusterCount = 0;

  constructor(seed: number) {
    this.#prng = seededPrng(seed);
    this.#usesContainerd = seed % 2 === 0;
    this.#clusters = [this.#createCluster(), this.#createCluster()];
    for (const name of names) this.#hostBuilds.set(name, choose(this.#prng, builds));
  }

  step(): void {
    const prng = this.#prng;
    const [action, name, index] = [prng.below(20), choose(prng, names), prng.below(2)];
    if (action < 6) this.#hostBuilds.set(name, choose(prng, builds));
    else if (action < 7) this.#hostBuilds.delete(name);
    else if (action < 8) this.#clusters[index] = this.#createCluster();
    else if (action < 11) this.#removeUnused();
    else this.#boot(this.#clusters[index]!, action < 13);
  }

  verify(): void {
    const contents = this.#store.list();
    const storedIds = [...this.#stored].map((build) => this.#toHostImage(build).id);
    expect(contents.images.map(({ id }) => id).sort()).toEqual(storedIds.sort());
    expect(Object.keys(contents.layerBytes)).toHaveLength(countLayers(this.#stored));
    expect(contents.unfinishedBytes).toBe(0);
    for (const node of this.#clusters.flatMap(({ nodes }) => nodes)) {
      for (const name of names) {
        const build = node.builds.get(name);
        const image = build === undefined ? undefined : describeImage(build);
        expect(node.root.findImage(name), `${name} is ${build}`).toBe(image?.id);
        if (image !== undefined) expect(readMountedLayers(node.root, image)).toEqual(image.diffIds);
      }
    }
  }

  #createCluster(): Cluster {
    const holder = `cluster-${(this.#clusterCount += 1)}`;
    const nodes = ['n1', 'n2'].map((name) => ({
      root: new DataRoot(join(this.#dir, holder, name)),
      builds: new Map<string, Build>(),
    }));
    return { holder, nodes, leased: new Set() };
  }

  #toHostImage(build: Build, name?: string): HostImage {
    const image = describeImage(build, name);
    return this.#usesContainerd ? { ...image, id: digest(`manifest of ${build}`) } : image;
  }

  #boot(cluster: Cluster, keepsExisting: boolean): void {
    const node = choose(this.#prng, cluster.nodes);
    for (const [name, build] of this.#hostBuilds) this.#share(cluster, build, name);
    const images = names.map((name) => {
      const build = this.#hostBuilds.get(name);
      if (build === undefined) return { name, id: undefined, isProvided: node.builds.has(name) };
      const isKept = node.builds.has(name) && (keepsExisting || node.builds.get(name) === build);
      if (!isKept && this.#stored.has(build)) node.builds.set(name, build);
      const { id } = this.#toHostImage(build);
      return { name, id, isProvided: isKept || this.#stored.has(build) };
    });
    const request = { holder: cluster.holder, images, keepsExisting };
    expect(linkImages(this.#store, node.root, request)).toBe(
      images.every(({ isProvided }) => isProvided),
    );
  }

  /** Some fills fail after the layers have been unpacked. */
  #share({ holder, leased }: Cluster, build: Build, name: string): void {
    const fails = this.#prng.below(4) === 0;
    const image = this.#toHostImage(build, name);
    this.#store.lease({ holder, imageId: image.id });
    leased.add(build);
    const missingCount = countLayers([...this.#stored, build]) - countLayers(this.#stored);
    let unpackedCount = 0;
    const fill = (): void =>
      this.#store.fill(image, {
        load: (root) => void (unpackedCount = loadLikeDocker(root, describeImage(build))),
        sync() {
          if (fails) throw new Error('I/O error');
        },
      });
    if (fails && !this.#stored.has(build)) expect(fill).toThrow('I/O error');
    else {
      fill();
      this.#stored.add(build);
    }
    expect(unpackedCount).toBe(missingCount);
  }

  /** Spares one image that no cluster uses, as the removal of stale images does. */
  #removeUnused(): void {
    const spared = choose(this.#prng, builds);
    const layerCount = countLayers(this.#stored);
    const plan = planRemoval(
      this.#store.list(),
      new Set(this.#clusters.map(({ holder }) => holder)),
      ({ id }) => id === this.#toHostImage(spared).id,
    );
    this.#store.remove(plan);

    for (const build of this.#stored)
      if (build !== spared && !this.#clusters.some(({ leased }) => leased.has(build)))
        this.#stored.delete(build);
    expect(plan.freedBytes).toBe(layerBytes * (layerCount - countLayers(this.#stored)));
    expect(this.#store.list().leases).toHaveLength(
      this.#clusters.reduce((sum, { leased }) => sum + leased.size, 0),
    );
  }
}

it.for(seeds)('gives each node the build that it last booted with (seed %i)', (seed) => {
  const simulation = new Simulation(seed);

  for (let step = 0; step < stepCount; step += 1) {
    simulation.step();
    simulation.verify();
  }
});
