// Recognizes the YAML formats that are compiled to Ignition configs, which replaced cloud-config.

const cloudConfigKeyPattern = /^(coreos|hostname|users|write[_-]files|ssh[_-]authorized[_-]keys)$/;
const machineKeys = new Set(['ignition', 'networkd', 'passwd', 'storage', 'systemd']);
const serviceKeys = new Set(['docker', 'etcd', 'flannel', 'locksmith', 'update']);

export const otherFormatHint =
  'rewrite passwd.users as users, storage.files as write_files, systemd.units as coreos.units, and etcd as coreos.etcd2';

/** Does not parse the text, because such files are often templates. */
export function findTopLevelKeys(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /^["']?([\w-]+)["']?\s*:/.exec(line)?.[1] ?? []);
}

export function hasCloudConfigKey(keys: readonly string[]): boolean {
  return keys.some((key) => cloudConfigKeyPattern.test(key));
}

/**
 * Names the format that has these top-level keys. After a #cloud-config line, a key such as `etcd`
 * is more likely to be a section of `coreos` without its indentation.
 */
export function identifyOtherFormat(
  keys: readonly string[],
  { hasHeader }: { readonly hasHeader: boolean },
): string | undefined {
  if (hasCloudConfigKey(keys)) return undefined;
  if (keys.includes('variant')) return 'a Butane config';
  const isMatch = keys.some((key) => machineKeys.has(key) || (!hasHeader && serviceKeys.has(key)));
  return isMatch ? 'a Container Linux Config' : undefined;
}
