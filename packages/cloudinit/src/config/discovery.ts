// How a node's etcd2 finds its cluster by what the config says, and what was never filled in there.
import { placeholderIn, unknownVariable } from './placeholders.js';
import { entryOf, valueOf } from '../read/tree.js';
import type { Position, TreeNode } from '../read/tree-node.js';

export type Discovery =
  /** The config has nothing for etcd2. */
  | { readonly kind: 'none' }
  /** The members are named, or looked up in DNS. */
  | { readonly kind: 'static' }
  | { readonly kind: 'url'; readonly url: string }
  /** `value` is as written; `problem` says in words what it lacks. */
  | ({ readonly kind: 'unfilled'; readonly value: string; readonly problem: string } & Position)
  /** Neither discovery nor initial-cluster: etcd2 cannot start. */
  | ({ readonly kind: 'missing' } & Position);

const publicService = /^https?:\/\/discovery\.etcd\.io(?:\/|$)/;
/** TOKEN, YOUR_TOKEN_HERE, your-token, xxxx; but not my-token, which somebody may have made. */
const stopgap =
  /^(?:[A-Z_-]*(?:TOKEN|URL|HERE)[A-Z_-]*|(?:your|the|insert|put|replace|change)[-_].*|token|x{3,})$/;

/** By the section of etcd2, or without one by that of etcd 0.4. */
export function readDiscovery(coreos: TreeNode | undefined): Discovery {
  const name = ['etcd2', 'etcd'].find((one) => {
    const section = valueOf(coreos, one);
    return section?.kind === 'map' && section.entries.length > 0;
  });
  if (name === undefined) return { kind: 'none' };
  const section = valueOf(coreos, name);
  const value = valueOf(section, 'discovery');
  if (value?.kind === 'scalar' && value.text !== '') {
    const problem = unfilled(value.text);
    if (problem === undefined) return { kind: 'url', url: value.text };
    return { kind: 'unfilled', value: value.text, problem, ...value.at };
  }
  const isStatic = ['initial_cluster', 'discovery_srv'].some((key) => {
    const named = valueOf(section, key);
    return named?.kind === 'scalar' && named.text !== '';
  });
  if (isStatic) return { kind: 'static' };
  const key = entryOf(section, 'discovery') ?? entryOf(coreos, name);
  return { kind: 'missing', ...(key?.keyAt ?? { line: 1, column: 1 }) };
}

/** Says what a discovery URL lacks; undefined when it may be used. */
function unfilled(value: string): string | undefined {
  // Addresses are put in before etcd2 sees them.
  const url = value.replace(/\$(?:public|private)_ipv[46]/g, '10.0.0.1');
  const part = placeholderIn(url) ?? unknownVariable(url) ?? (stopgap.test(url) ? url : undefined);
  if (part !== undefined) return `${part} was never filled in`;
  if (!/^https?:\/\/[^/]/.test(url)) return `${value} is not a URL`;
  const token = /^https?:\/\/[^/]+\/(?:.*\/)?([^/?#]+)\/?(?:[?#].*)?$/.exec(url)?.[1];
  if (token === undefined) return 'the URL has no token';
  if (stopgap.test(token)) return `${token} was never filled in`;
  if (token === 'new' && publicService.test(url)) {
    return 'this URL creates tokens: use the URL that it returns';
  }
  return undefined;
}
