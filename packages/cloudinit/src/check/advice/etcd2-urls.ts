// Parses the URLs and members in the etcd2 section, with their source positions.
import { getValue } from '../../read/tree.js';
import type { TreeNode } from '../../read/tree-node.js';
import type { SourceText, Span } from '../findings/source.js';

export type EtcdUrl = {
  readonly text: string;
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
  readonly position: Span;
};

export type Member = { readonly name: string; readonly url: EtcdUrl };

const urlPattern = /^(https?):\/\/(\[[^\]]*\]|[^/:]*)(?::(\d+))?\/?$/i;

/** Parses the comma-separated URLs under `key`, skipping entries that are not URLs. */
export function parseUrls(section: TreeNode, key: string, source: SourceText): readonly EtcdUrl[] {
  return splitCommaList(section, key).flatMap(({ node, text }) =>
    parseUrl(text, node, source, text),
  );
}

/** Parses the NAME=URL entries of initial-cluster. */
export function parseInitialCluster(section: TreeNode, source: SourceText): readonly Member[] {
  return splitCommaList(section, 'initial_cluster').flatMap(({ node, text }) => {
    const equalsIndex = text.indexOf('=');
    if (equalsIndex < 1) return [];
    const [url] = parseUrl(text.slice(equalsIndex + 1), node, source, text);
    return url === undefined ? [] : [{ name: text.slice(0, equalsIndex), url }];
  });
}

type ListEntry = { readonly node: TreeNode; readonly text: string };

export function splitCommaList(section: TreeNode, key: string): readonly ListEntry[] {
  const node = getValue(section, key);
  if (node?.kind !== 'scalar') return [];
  // Drop a trailing backslash, which another rule reports.
  const entries = node.text
    .split(',')
    .map((text) => ({ node, text: text.trim().replace(/\\$/, '').trimEnd() }));
  return entries.filter(({ text }) => text !== '').slice(0, listEntriesMax);
}

/**
 * Only this many entries of a list are checked. Real clusters have far fewer members, and locating
 * each entry in its source line is slow.
 */
const listEntriesMax = 100;

function parseUrl(
  text: string,
  node: TreeNode,
  source: SourceText,
  sourceText: string,
): readonly EtcdUrl[] {
  const [, scheme, host = '', port = ''] = urlPattern.exec(text) ?? [];
  if (scheme === undefined) return [];
  return [
    { text, scheme: scheme.toLowerCase(), host, port, position: source.locate(node, sourceText) },
  ];
}

export function isWildcardHost({ host }: EtcdUrl): boolean {
  return host === '0.0.0.0' || host === '[::]';
}

export function isLoopback({ host }: EtcdUrl): boolean {
  return host === 'localhost' || host === '[::1]' || host.startsWith('127.');
}

export function hasListenConflict(a: EtcdUrl, b: EtcdUrl): boolean {
  return a.port === b.port && (a.host === b.host || isWildcardHost(a) || isWildcardHost(b));
}
