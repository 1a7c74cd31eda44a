// Imitates hosts that deny user namespaces.
import { allowsUserNamespaces } from '@corral/kit/testing';

export type NamespaceDenial = {
  readonly cause: string;
  /** A command prefix under which namespaces are denied. It changes nothing on the host. */
  readonly wrapper: readonly string[];
};

/** Returns both forms of denial. A host that really denies namespaces can provide only its own form. */
export function namespaceDenials(): readonly NamespaceDenial[] {
  if (!allowsUserNamespaces('other ways to deny namespaces')) {
    return [{ cause: 'namespaces are denied', wrapper: [] }];
  }
  const wrap = (setup: string): readonly string[] => [
    'unshare',
    '--user',
    '--map-root-user',
    '--mount',
    'sh',
    '-ec',
    `${setup}; exec "$@"`,
    'sh',
  ];
  return [
    { cause: 'unshare fails', wrapper: wrap('echo 0 >/proc/sys/user/max_user_namespaces') },
    // Ubuntu's AppArmor policy allows the user namespace, but no privileged operation in it.
    { cause: 'mounts fail', wrapper: wrap('mount --bind /bin/false "$(command -v mount)"') },
  ];
}
