// Parses the URLs and members in the etcd2 section, with their source positions.
import { valueOf } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';
import type { Source, Span } from './source.js';

export type StoreUrl = {
  readonly text: string;
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
  readonly at: Span;
};

export type Member = { readonly name: string; readonly url: StoreUrl };

const urlPattern = /^(https?):\/\/(\[[^\]]*\]|[^/:]*)(?::(\d+))?\/?$/i;

/** Skips entries that are not URLs. */
export function urlsOf(section: TreeNode, key: string, source: Source): readonly StoreUrl[] {
  return partsOf(section, key).flatMap(({ node, text }) => parseUrl(text, node, source, text));
}

/** Parses the NAME=URL entries of initial-cluster. */
export function membersOf(section: TreeNode, source: Source): readonly Member[] {
  return partsOf(section, 'initial_cluster').flatMap(({ node, text }) => {
    const equalsIndex = text.indexOf('=');
    if (equalsIndex < 1) return [];
    const [url] = parseUrl(text.slice(equalsIndex + 1), node, source, text);
    return url === undefined ? [] : [{ name: text.slice(0, equalsIndex), url }];
  });
}

type ListEntry = { readonly node: TreeNode; readonly text: string };

/** Splits the comma-separated value under `key` into its entries. */
export function partsOf(section: TreeNode, key: string): readonly ListEntry[] {
  const node = valueOf(section, key);
  if (node?.kind !== 'scalar') return [];
  // Drop a trailing backslash, which another rule reports.
  const entries = node.text
    .split(',')
    .map((text) => ({ node, text: text.trim().replace(/\\$/, '').trimEnd() }));
  return entries.filter(({ text }) => text !== '').slice(0, listEntriesMax);
}

/** Real clusters have few members, and each entry costs a search of its source line. */
const listEntriesMax = 100;

function parseUrl(
  text: string,
  node: TreeNode,
  source: Source,
  sourceText: string,
): readonly StoreUrl[] {
  const [, scheme, host = '', port = ''] = urlPattern.exec(text) ?? [];
  if (scheme === undefined) return [];
  return [{ text, scheme: scheme.toLowerCase(), host, port, at: source.partOf(node, sourceText) }];
}

/** A wildcard host makes the node listen on all of its addresses. */
export function isEverywhere({ host }: StoreUrl): boolean {
  return host === '0.0.0.0' || host === '[::]';
}

export function isLocal({ host }: StoreUrl): boolean {
  return host === 'localhost' || host === '[::1]' || host.startsWith('127.');
}

/** Whether the two URLs conflict, so that a process cannot listen on both. */
export function isSamePlace(a: StoreUrl, b: StoreUrl): boolean {
  return a.port === b.port && (a.host === b.host || isEverywhere(a) || isEverywhere(b));
}
