// Determines from the config how a node's etcd2 finds its cluster, and detects discovery URLs that
// were never filled in.
import { findPlaceholder, findUnknownVariable } from './placeholders.js';
import { getEntry, getValue } from '../read/tree.js';
import type { Position, TreeNode } from '../read/tree-node.js';

export type Discovery =
  /** The config has no etcd settings. */
  | { readonly kind: 'none' }
  /** The members are listed in initial-cluster, or looked up in DNS. */
  | { readonly kind: 'static' }
  | { readonly kind: 'url'; readonly url: string }
  /**
   * The URL is a placeholder or incomplete. `value` is the URL as written, and `problem` describes
   * what is wrong.
   */
  | ({ readonly kind: 'unfilled'; readonly value: string; readonly problem: string } & Position)
  /** Neither discovery nor initial-cluster is set, so etcd2 cannot start. */
  | ({ readonly kind: 'missing' } & Position);

const publicServicePattern = /^https?:\/\/discovery\.etcd\.io(?:\/|$)/;
/**
 * Matches dummy tokens such as TOKEN, YOUR_TOKEN_HERE, your-token and xxxx, but not my-token, which
 * could be real.
 */
const dummyTokenPattern =
  /^(?:[A-Z_-]*(?:TOKEN|URL|HERE)[A-Z_-]*|(?:your|the|insert|put|replace|change)[-_].*|token|x{3,})$/;

/** Determines how etcd2 finds its cluster from the etcd2 section, or from the etcd 0.4 section if there is none. */
export function readDiscovery(coreos: TreeNode | undefined): Discovery {
  const name = ['etcd2', 'etcd'].find((sectionName) => {
    const section = getValue(coreos, sectionName);
    return section?.kind === 'map' && section.entries.length > 0;
  });
  if (name === undefined) return { kind: 'none' };
  const section = getValue(coreos, name);
  const value = getValue(section, 'discovery');
  if (value?.kind === 'scalar' && value.text !== '') {
    const problem = findDiscoveryUrlProblem(value.text);
    if (problem === undefined) return { kind: 'url', url: value.text };
    return { kind: 'unfilled', value: value.text, problem, ...value.position };
  }
  const isStatic = ['initial_cluster', 'discovery_srv'].some((key) => {
    const setting = getValue(section, key);
    return setting?.kind === 'scalar' && setting.text !== '';
  });
  if (isStatic) return { kind: 'static' };
  const key = getEntry(section, 'discovery') ?? getEntry(coreos, name);
  return { kind: 'missing', ...(key?.keyPosition ?? { line: 1, column: 1 }) };
}

/** Describes what is wrong with a discovery URL. Returns undefined if it is usable. */
function findDiscoveryUrlProblem(value: string): string | undefined {
  // Variables such as $private_ipv4 are replaced before etcd2 sees the URL, so check it with a
  // sample address.
  const url = value.replace(/\$(?:public|private)_ipv[46]/g, '10.0.0.1');
  const placeholder =
    findPlaceholder(url) ??
    findUnknownVariable(url) ??
    (dummyTokenPattern.test(url) ? url : undefined);
  if (placeholder !== undefined) return `${placeholder} was never filled in`;
  if (!/^https?:\/\/[^/]/.test(url)) return `${value} is not a URL`;
  const token = /^https?:\/\/[^/]+\/(?:.*\/)?([^/?#]+)\/?(?:[?#].*)?$/.exec(url)?.[1];
  if (token === undefined) return 'the URL has no token';
  if (dummyTokenPattern.test(token)) return `${token} was never filled in`;
  if (token === 'new' && publicServicePattern.test(url)) {
    return 'this URL creates tokens: use the URL that it returns';
  }
  return undefined;
}
