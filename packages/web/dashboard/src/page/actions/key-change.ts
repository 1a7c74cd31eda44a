// Converts a user's change to the store into a v2 API request, and into the equivalent `etcdctl`
// command.
import { shellQuote } from '@corral/kit/page';

/**
 * `index` is the key's `modifiedIndex` as the user last saw it. A change that has an `index` fails
 * if another client has written the key since.
 */
export type Change =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly value: string;
      readonly ttl?: number;
    }
  | { readonly kind: 'create-directory'; readonly path: string; readonly ttl?: number }
  | {
      readonly kind: 'edit';
      readonly path: string;
      readonly value: string;
      readonly ttl?: number;
      readonly index: number;
    }
  | { readonly kind: 'delete'; readonly path: string; readonly index: number }
  | { readonly kind: 'delete-directory'; readonly path: string };

export type ChangeRequest = {
  readonly method: 'PUT' | 'DELETE';
  readonly path: string;
  readonly fields: Readonly<Record<string, string>>;
};

/**
 * Longer values are left out of the displayed command. They would be unreadable, and the OS rejects
 * arguments of 128 KiB or more.
 */
const inlineValueLengthMax = 2_000;

export function toChangeRequest(change: Change): ChangeRequest {
  const { kind, path } = change;
  const put = (fields: ChangeRequest['fields']): ChangeRequest => {
    const ttl = 'ttl' in change ? { ttl: String(change.ttl) } : {};
    return { method: 'PUT', path, fields: { ...fields, ...ttl } };
  };
  switch (kind) {
    case 'create':
      return put({ value: change.value, prevExist: 'false' });
    case 'create-directory':
      return put({ dir: 'true', prevExist: 'false' });
    case 'edit':
      return put({ value: change.value, prevIndex: String(change.index) });
    case 'delete':
      return { method: 'DELETE', path, fields: { prevIndex: String(change.index) } };
    case 'delete-directory':
      return { method: 'DELETE', path, fields: { dir: 'true', recursive: 'true' } };
  }
}

export function formatEtcdctlArgs(change: Change): string {
  const { kind, path } = change;
  const ttl = 'ttl' in change ? ` --ttl ${change.ttl}` : '';
  const key = shellQuote(path);
  switch (kind) {
    case 'create':
      return `mk${ttl} ${formatKeyAndValue(key, change.value)}`;
    case 'create-directory':
      return `mkdir${ttl} ${key}`;
    case 'edit':
      return `set${ttl} --swap-with-index ${change.index} ${formatKeyAndValue(key, change.value)}`;
    case 'delete':
      return `rm --with-index ${change.index} ${key}`;
    case 'delete-directory':
      return `rm --recursive ${key}`;
  }
}

/**
 * A long or binary value is shown as `<FILE`, a shell redirection to the stdin of etcdctl. A value
 * that starts with "-" needs `--`, or it is parsed as a flag.
 */
function formatKeyAndValue(key: string, value: string): string {
  if (value.length > inlineValueLengthMax || value.includes('\0')) return `${key} <FILE`;
  return `${value.startsWith('-') ? '-- ' : ''}${key} ${shellQuote(value)}`;
}
