// The output formats of the v2 etcdctl: simple, extended and json.
import type { EtcdNode, KeyResponse } from '../responses.js';

/** Returns the complete output, including the final newline. It is empty for commands that print nothing. */
export function renderResponse(
  format: string,
  response: KeyResponse,
  formatSimple: (response: KeyResponse) => string,
): { readonly stdout: string; readonly stderr: string } {
  switch (format) {
    case 'simple':
      return { stdout: formatSimple(response), stderr: '' };
    case 'extended':
      return { stdout: renderExtended(response), stderr: '' };
    case 'json':
      return { stdout: `${renderJson(response)}\n`, stderr: '' };
    default:
      return { stdout: '', stderr: `Unsupported output format: ${format}\n` };
  }
}

/**
 * Renders the node's value, or the previous value for a delete. An expired key has no value and
 * gives an empty line.
 */
export function renderSimple(response: KeyResponse): string {
  const { action, node, prevNode } = response;
  if (node.dir) return '';
  if (action === 'delete') return `PrevNode.Value: ${prevNode?.value ?? ''}\n`;
  return `${node.value ?? ''}\n`;
}

function renderExtended(response: KeyResponse): string {
  const { node, prevNode, etcdIndex } = response;
  const lines = [
    `Key: ${node.key}`,
    `Created-Index: ${node.createdIndex}`,
    `Modified-Index: ${node.modifiedIndex}`,
  ];
  if (prevNode !== undefined) lines.push(`PrevNode.Value: ${prevNode.value ?? ''}`);
  lines.push(`TTL: ${node.ttl ?? 0}`, `Index: ${etcdIndex}`);
  if (response.action !== 'delete') lines.push('', node.value ?? '');
  return `${lines.join('\n')}\n`;
}

function renderJson(response: KeyResponse): string {
  const node = renderNode(response.node);
  const prevNode = response.prevNode === undefined ? 'null' : renderNode(response.prevNode);
  return `{"action":${JSON.stringify(response.action)},"node":${node},"prevNode":${prevNode}}`;
}

function renderNode(node: EtcdNode): string {
  const nodes = node.nodes.length === 0 ? 'null' : `[${node.nodes.map(renderNode).join(',')}]`;
  const fields = [
    `"key":${JSON.stringify(node.key)}`,
    ...(node.dir ? ['"dir":true'] : []),
    `"value":${JSON.stringify(node.value ?? '')}`,
    `"nodes":${nodes}`,
    `"createdIndex":${node.createdIndex}`,
    `"modifiedIndex":${node.modifiedIndex}`,
    ...(node.expiration === undefined ? [] : [`"expiration":${JSON.stringify(node.expiration)}`]),
    ...(node.ttl === undefined ? [] : [`"ttl":${node.ttl}`]),
  ];
  return `{${fields.join(',')}}`;
}

/** Renders one key per line. With `appendSlash`, directories end with a slash. */
export function renderListing(node: EtcdNode, appendSlash: boolean): string {
  if (!node.dir) return `${node.key}\n`;
  const lines: string[] = [];
  const visit = (children: readonly EtcdNode[]): void => {
    for (const child of children) {
      lines.push(child.dir && appendSlash ? `${child.key}/` : child.key);
      visit(child.nodes);
    }
  };
  visit(node.nodes);
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}
