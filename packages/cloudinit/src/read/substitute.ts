// Substitutes $private_ipv4 and the other address variables by plain text replacement, before the
// YAML is parsed. A backslash before the dollar sign prevents the substitution. (coreos-cloudinit
// 1.9.3, initialize/env.go)

export type Addresses = {
  readonly publicIpv4?: string;
  readonly privateIpv4?: string;
  readonly publicIpv6?: string;
  readonly privateIpv6?: string;
};

/** Replaces the address variables in `text`. A variable without an address becomes the empty string. */
export function substituteAddresses(text: string, addresses: Addresses): string {
  const replacements: readonly (readonly [string, string | undefined])[] = [
    ['$public_ipv4', addresses.publicIpv4],
    ['$private_ipv4', addresses.privateIpv4],
    ['$public_ipv6', addresses.publicIpv6],
    ['$private_ipv6', addresses.privateIpv6],
  ];
  let result = text;
  for (const [name, address] of replacements) {
    const escaped = name.replace('$', '\\$');
    const unescapedPattern = new RegExp(`(^|[^\\\\])${escaped}`, 'g');
    result = result.replace(unescapedPattern, (_match, before: string) => before + (address ?? ''));
    result = result.replaceAll(`\\${name}`, name);
  }
  return result;
}

/**
 * Returns the address variables that `text` uses but that have no value. Substituting them would
 * produce text such as `http://:2379`.
 */
export function findUnresolvedVariables(text: string, addresses: Addresses): readonly string[] {
  return (
    [
      ['publicIpv4', '$public_ipv4'],
      ['privateIpv4', '$private_ipv4'],
      ['publicIpv6', '$public_ipv6'],
      ['privateIpv6', '$private_ipv6'],
    ] as const
  ).flatMap(([key, name]) => {
    if ((addresses[key] ?? '') !== '') return [];
    return new RegExp(`(^|[^\\\\])\\${name}`).test(text) ? [name] : [];
  });
}

export function environmentVariables(addresses: Addresses): readonly (readonly [string, string])[] {
  const variables: readonly (readonly [string, string | undefined])[] = [
    ['COREOS_PUBLIC_IPV4', addresses.publicIpv4],
    ['COREOS_PRIVATE_IPV4', addresses.privateIpv4],
    ['COREOS_PUBLIC_IPV6', addresses.publicIpv6],
    ['COREOS_PRIVATE_IPV6', addresses.privateIpv6],
  ];
  return variables.flatMap(([name, value]) =>
    value === undefined || value === '' ? [] : [[name, value] as const],
  );
}
