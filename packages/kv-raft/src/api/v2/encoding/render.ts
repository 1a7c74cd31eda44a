// Renders events as v2 API JSON, with etcd's field order and spacing. The store's internal prefix
// is removed from keys. See api.md in the etcd 2.3 documentation.
import type { Event, Listing, ListingPart, NodeView } from '@corral/v2-store';
import { keysPrefix } from '../../../member/common/backend.js';
import { toGoJsonString } from './json.js';

/** Renders `{"action":…,"node":…,"prevNode":…}` and a newline. `now` is in epoch milliseconds. */
export function renderEvent(
  { action, node, prevNode }: Pick<Event, 'action' | 'node' | 'prevNode'>,
  now: number,
): string {
  const prevNodeField = prevNode === undefined ? '' : `,"prevNode":${renderLeaf(prevNode, now)}`;
  return `{"action":"${action}","node":${renderLeaf(node, now)}${prevNodeField}}\n`;
}

/**
 * Converts the listing's steps into the character budget of a chunk. A step that produces no text
 * takes about as long as rendering this many characters.
 */
const charactersPerStep = 16;

export class ListingRenderer {
  readonly #listing: Listing;
  readonly #now: number;
  readonly #openDirHasChildren: boolean[] = [];
  #text = '{"action":"get","node":';
  #isDone = false;

  /** `now` is in epoch milliseconds. */
  constructor(listing: Listing, now: number) {
    this.#listing = listing;
    this.#now = now;
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  /**
   * Renders the next chunk, which has about `length` characters at most. A single long node can
   * exceed that. Steps that produce no text count against `length` too, so the chunk may be much
   * shorter.
   */
  next(length: number): string {
    for (let budget = length; budget > this.#text.length;) {
      const part = this.#listing.next();
      if (part === undefined) {
        this.#isDone = true;
        this.#text += '}\n';
        break;
      }
      if (typeof part === 'number') {
        budget -= part * charactersPerStep;
        continue;
      }
      const partText = this.#renderPart(part);
      if (this.#text !== '' && this.#text.length + partText.length > length) {
        const text = this.#text;
        this.#text = partText;
        return text;
      }
      this.#text += partText;
    }
    const text = this.#text;
    this.#text = '';
    return text;
  }

  #renderPart({ at: position, node }: ListingPart): string {
    if (position === 'end') {
      const tail = renderIndexFields(node);
      return `${this.#openDirHasChildren.pop() === true ? ']' : ''}${tail === '' ? '' : `,${tail}`}}`;
    }
    const last = this.#openDirHasChildren.length - 1;
    let separator = '';
    if (last >= 0) {
      separator = this.#openDirHasChildren[last] === true ? ',' : ',"nodes":[';
      this.#openDirHasChildren[last] = true;
    }
    if (position === 'leaf') return separator + renderLeaf(node, this.#now);
    // Open the directory. Its first child can add `,"nodes":[` with a leading comma, because a directory always
    // has at least one field before "nodes".
    this.#openDirHasChildren.push(false);
    return `${separator}{${renderLeadingFields(node, this.#now)}`;
  }
}

export function toClientKey(path: string): string {
  if (path === keysPrefix) return '/';
  return path.startsWith(`${keysPrefix}/`) ? path.slice(keysPrefix.length) : path;
}

function renderLeaf(node: NodeView, now: number): string {
  const head = renderLeadingFields(node, now);
  const tail = renderIndexFields(node);
  return `{${head}${head === '' || tail === '' ? '' : ','}${tail}}`;
}

/** Renders the fields that precede "nodes". A directory has at least one. */
function renderLeadingFields(node: NodeView, now: number): string {
  const fields: string[] = [];
  // The root has no key, no indexes, and never a value.
  const key = node.key === keysPrefix ? '' : toClientKey(node.key);
  if (key !== '' && key !== '/') fields.push(`"key":${toGoJsonString(key)}`);
  if (node.value !== undefined && !node.dir) fields.push(`"value":${toGoJsonString(node.value)}`);
  if (node.dir) fields.push('"dir":true');
  if (node.expiration !== undefined) {
    fields.push(`"expiration":"${renderTime(node.expiration)}"`);
    const ttl = Math.ceil((node.expiration - now) / 1000);
    if (ttl !== 0) fields.push(`"ttl":${ttl}`);
  }
  return fields.join(',');
}

function renderIndexFields({ key, modifiedIndex, createdIndex }: NodeView): string {
  if (key === keysPrefix) return '';
  const fields: string[] = [];
  if (modifiedIndex !== 0) fields.push(`"modifiedIndex":${modifiedIndex}`);
  if (createdIndex !== 0) fields.push(`"createdIndex":${createdIndex}`);
  return fields.join(',');
}

/** Formats a time as RFC 3339 in UTC, without trailing zeros in the fraction. */
export function renderTime(epochMs: number): string {
  return new Date(epochMs).toISOString().replace(/\.?0+Z$/, 'Z');
}
