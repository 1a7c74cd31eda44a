// Names that earlier releases of `@corral/etcd-client/open-keys` exported.
export {
  /** @deprecated Use `createCommandPrefixer`. */
  createCommandPrefixer as launcherOf,
  /** @deprecated Use `unprotectedKeyWarnings`. */
  unprotectedKeyWarnings as openKeyWarnings,
  /** @deprecated Use `fetchGuestPermissions`. */
  fetchGuestPermissions as guestPermissions,
  /** @deprecated Use `CommandPrefixer`. */
  type CommandPrefixer as Launcher,
  /** @deprecated Use `etcdctlCommandVariable`. */
  etcdctlCommandVariable as commandVariable,
} from '../both-apis/unprotected-keys.js';
