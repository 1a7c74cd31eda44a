// Stores and caches the texts of units. The registry keys them by hash and never changes them, so
// each is read only once.
import type { EtcdNode } from '@corral/etcd-client';
import { parseUnitText, unitFile } from '../model/unit-text.js';
import type { UnitFile } from '../model/unit-text.js';
import { keyBasename } from './directories.js';
import { decodeUnitText, encodeUnitText } from './encoding.js';
import type { RegistryKeys } from './keys.js';

/** If more texts than this are missing, fetching all of them in one request is cheaper. */
const singleReadsMax = 8;

export class UnitFileStore {
  readonly #keys: RegistryKeys;
  #cache: ReadonlyMap<string, UnitFile> = new Map();

  constructor(keys: RegistryKeys) {
    this.#keys = keys;
  }

  /**
   * Returns the texts with these hashes, omitting missing and invalid ones. Evicts all other texts
   * from the cache.
   */
  async get(hashes: Iterable<string>): Promise<ReadonlyMap<string, UnitFile>> {
    const requested = new Set(hashes);
    const missing = [...requested].filter((hash) => !this.#cache.has(hash));
    const files = new Map(this.#cache);
    for (const node of await this.#read(missing)) {
      const file = decodeUnitFile(node);
      if (file !== undefined) files.set(keyBasename(node), file);
    }
    this.#cache = new Map([...files].filter(([hash]) => requested.has(hash)));
    return this.#cache;
  }

  async store({ hash, text }: UnitFile): Promise<void> {
    await this.#keys.write(['unit', hash], encodeUnitText(text), { prevExist: false });
  }

  async #read(hashes: readonly string[]): Promise<readonly EtcdNode[]> {
    if (hashes.length > singleReadsMax) {
      const { node } = await this.#keys.read(['unit'], { recursive: true });
      return node?.nodes ?? [];
    }
    const results = await Promise.all(hashes.map((hash) => this.#keys.read(['unit', hash])));
    return results.flatMap(({ node }) => node ?? []);
  }
}

/** The line length limit is not applied, because other clients may have stored longer lines. */
function decodeUnitFile(node: EtcdNode): UnitFile | undefined {
  const text = decodeUnitText(node.value ?? '');
  if (text === undefined) return undefined;
  try {
    return unitFile(parseUnitText(text, { lineBytesMax: Infinity }));
  } catch {
    return undefined;
  }
}
