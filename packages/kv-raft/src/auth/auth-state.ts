// A parsed cache of the users and roles in this member's store. It is invalidated whenever anything
// under "/2" changes, through any member's request or a snapshot.
import type { Store } from '@corral/v2-store';
import {
  compareBytes,
  decodeRole,
  decodeUser,
  enabledPath,
  rolesPath,
  rootName,
  rootRole,
  usersPath,
} from './auth-data.js';
import type { Role, User } from './auth-data.js';

/** A value with the index of its last change, for compare-and-swap. */
export type Versioned<T> = { readonly value: T; readonly modifiedIndex: number };

export class AuthState {
  readonly #store: Store;
  readonly #users = new Map<string, Versioned<User>>();
  readonly #roles = new Map<string, Versioned<Role>>();
  #enabled = false;
  #revision = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  /** The value is cached, because every key request checks it. */
  get enabled(): boolean {
    return this.#enabled;
  }

  /** Increases with every change to users, roles or the enabled flag. */
  get revision(): number {
    return this.#revision;
  }

  /** Invalidates the cache, after data under "/2" changed or the whole store was replaced. */
  reload(): void {
    this.#revision += 1;
    this.#users.clear();
    this.#roles.clear();
    this.#enabled = this.#read(enabledPath)?.value === 'true';
  }

  /** Whether a path under "/2" exists, such as one of the directories or the enabled flag. */
  holds(path: string): boolean {
    return this.#store.get(path, { recursive: false, sorted: false }).ok;
  }

  user(name: string): Versioned<User> | undefined {
    return this.#lookup(this.#users, usersPath, name, decodeUser);
  }

  /** The root role is built in and always exists. */
  role(name: string): Versioned<Role> | undefined {
    if (name === rootName) return { value: rootRole, modifiedIndex: 0 };
    return this.#lookup(this.#roles, rolesPath, name, decodeRole);
  }

  /** Returns the sorted user names. Names that start with "_" are omitted, like hidden keys. */
  userNames(): readonly string[] {
    return this.#listNames(usersPath).sort(compareBytes);
  }

  /** Returns the sorted role names, including the built-in root role. */
  roleNames(): readonly string[] {
    return [...this.#listNames(rolesPath), rootName].sort(compareBytes);
  }

  /** Misses are not cached, so that an attacker cannot fill the cache with made-up names. */
  #lookup<T>(
    cache: Map<string, Versioned<T>>,
    dir: string,
    name: string,
    decode: (name: string, value: string) => T,
  ): Versioned<T> | undefined {
    const cached = cache.get(name);
    if (cached !== undefined) return cached;
    if (name === '' || name.includes('/') || name === '.' || name === '..') return undefined;
    const node = this.#read(`${dir}/${name}`);
    if (node === undefined) return undefined;
    const stored = { value: decode(name, node.value), modifiedIndex: node.modifiedIndex };
    cache.set(name, stored);
    return stored;
  }

  #read(path: string): { readonly value: string; readonly modifiedIndex: number } | undefined {
    const result = this.#store.get(path, { recursive: false, sorted: false });
    if (!result.ok) return undefined;
    const { value, modifiedIndex } = result.event.node;
    return value === undefined ? undefined : { value, modifiedIndex };
  }

  #listNames(dir: string): string[] {
    const result = this.#store.get(dir, { recursive: false, sorted: false });
    const nodes = result.ok ? (result.event.node.nodes ?? []) : [];
    return nodes.map((node) => node.key.slice(dir.length + 1));
  }
}
