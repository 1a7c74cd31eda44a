// Copies images from the host's Docker into the nodes of a running cluster. A node that starts gets
// its images from the daemon instead: see nodes/docker/images/boot-images.ts.
import { connectEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { systemClock } from '@corral/kit';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { ClusterPlan, ImageRule, NodePlan } from '../model/plan/cluster-plan.js';
import { selectRules } from '../model/plan/node-rules.js';
import { planImages } from '../model/planner/node-rules.js';
import { planToSpec } from '../model/planner/up-command.js';
import type { UpOptions } from '../model/planner/up-options.js';
import type { ClusterStatus } from '../model/status/status.js';
import { copyImage, prepareCopy } from '../nodes/docker/images/copy-image.js';
import { requireHostImages } from '../nodes/docker/images/host-images.js';
import { withImageExports } from '../nodes/docker/images/partial-export.js';
import type { SendImage } from '../nodes/docker/images/partial-export.js';

type ImageLoad = {
  readonly image: string;
  readonly node: string;
  readonly result: 'loaded' | 'up-to-date' | 'not-running';
};

type RunningCluster = {
  readonly plan: ClusterPlan;
  status(options: { readonly units: false }): Promise<ClusterStatus>;
};

/**
 * Validates requests to load images, each of the form `[ROLE|NODE=]IMAGE`, and returns the warnings. Throws
 * ClusterError if a request is invalid, or if the host lacks its image.
 */
export async function checkImages(
  plan: ClusterPlan,
  requests: readonly string[],
): Promise<readonly string[]> {
  if (requests.length === 0) return [];
  const rules = parseRequests(plan, requests);
  return (await requireHostImages(await connect(plan), rules)).map(({ text }) => text);
}

/** Lists the running nodes to which `loadImages` would copy each image. Call `checkImages` first. */
export async function listOutdatedImages(
  cluster: RunningCluster,
  requests: readonly string[],
  signal?: AbortSignal,
): Promise<readonly { readonly image: string; readonly nodes: readonly string[] }[]> {
  if (requests.length === 0) return [];
  const { plan } = cluster;
  const rules = parseRequests(plan, requests);
  const engine = await connect(plan);
  const { nodes } = await cluster.status({ units: false });
  const isOutdated = async (image: string, node: NodePlan): Promise<boolean> => {
    if (!selectRules(rules, node).some((rule) => rule.image === image)) return false;
    const { state, container } = nodes.find(({ name }) => name === node.name) ?? {};
    if (state !== 'running' || typeof container !== 'string') return false;
    const platforms = node.compose?.imagePlatforms;
    return (
      (await prepareCopy({ engine, node: node.name, container, platforms }, image, signal)) !==
      undefined
    );
  };

  const outdatedImages = [];
  for (const image of new Set(rules.map((rule) => rule.image))) {
    const results = await Promise.all(plan.nodes.map((node) => isOutdated(image, node)));
    const names = plan.nodes.filter((_, i) => results[i] === true).map(({ name }) => name);
    if (names.length > 0) outdatedImages.push({ image, nodes: names });
  }
  return outdatedImages;
}

/**
 * Copies the requested images into the running nodes. Checks all requests first, as `checkImages` does. Does
 * not change the cluster's plan.
 */
export async function loadImages(
  cluster: RunningCluster,
  requests: readonly string[],
  { onProgress, signal }: Pick<UpOptions, 'onProgress' | 'signal'> = {},
): Promise<readonly ImageLoad[]> {
  if (requests.length === 0) return [];
  const { plan } = cluster;
  const rules = parseRequests(plan, requests);
  const engine = await connect(plan);
  for (const { text } of await requireHostImages(engine, rules))
    onProgress?.({ kind: 'warning', text });
  const { nodes } = await cluster.status({ units: false });
  const load = async (
    image: string,
    { name: node, compose }: NodePlan,
    send: SendImage,
  ): Promise<ImageLoad> => {
    const { state = 'stopped', container } = nodes.find(({ name }) => name === node) ?? {};
    if (state !== 'running' || typeof container !== 'string') {
      onProgress?.({ kind: 'warning', text: `${node} is ${state}, so it did not get ${image}` });
      return { image, node, result: 'not-running' };
    }
    const platforms = compose?.imagePlatforms;
    const isCopied = await copyImage({ engine, node, container, platforms }, image, send, signal);
    return { image, node, result: isCopied ? 'loaded' : 'up-to-date' };
  };

  const allLoads: ImageLoad[] = [];
  for (const rule of rules) {
    const step = { kind: 'step', name: 'load image' } as const;
    const startedAt = systemClock.now();
    onProgress?.({ ...step, state: 'started' });
    const receivers = plan.nodes.filter((node) => selectRules([rule], node).length > 0);
    const loads = await withImageExports(engine, signal, (send) =>
      Promise.all(receivers.map((node) => load(rule.image, node, send))),
    );
    const ms = Math.round(systemClock.now() - startedAt);
    const summary = loads.map(({ node, result }) => `${node} ${result}`).join(', ') || 'no nodes';
    onProgress?.({ ...step, state: 'done', ms, text: `${rule.image} · ${summary}` });
    allLoads.push(...loads);
  }
  return allLoads;
}

function parseRequests(plan: ClusterPlan, loadImage: readonly string[]): readonly ImageRule[] {
  return planImages({ ...planToSpec(plan), loadImage }, { ...plan, loadImage: [] });
}

function connect(plan: ClusterPlan): Promise<Engine> {
  return connectEngine(engineVariables(plan) ?? {});
}
