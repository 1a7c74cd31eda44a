// Pure functions for tokens: their syntax, their location in the store, and which registrations
// form the cluster.

/** The key prefix under which discovery.etcd.io stores tokens. */
export const registryPath = '/_etcd/registry';

/**
 * The tokens that /new issues: 32 lowercase hex digits. Like discovery.etcd.io, --strict-compat
 * accepts no others.
 */
const strictTokenPattern = /^[0-9a-f]{32}$/;
const namedTokenPattern = /^[A-Za-z0-9_-]{1,64}$/;
const memberIdPattern = /^[0-9a-f]{1,16}$/;

/** The service's own paths. A token with one of these names could never be requested. */
const reservedNames = ['new', 'health', 'metrics'];

export function isToken(text: string, strict: boolean): boolean {
  return (
    (strict ? strictTokenPattern : namedTokenPattern).test(text) && !reservedNames.includes(text)
  );
}

/** Whether decoded text is a single path segment that cannot lead to a parent directory. */
export function isSafePathSegment(text: string): boolean {
  return text !== '' && text !== '.' && text !== '..' && !text.includes('/');
}

export function isMemberId(text: string): boolean {
  return memberIdPattern.test(text);
}

/** Whether a value has the form `name=url[,name=url]`, which every member must be able to parse. */
export function isValidRegistration(value: string): boolean {
  return value.split(',').every((pair) => /^[^=,]+=https?:\/\/[^,/]+:\d+\/?$/.test(pair));
}

type SizeResult =
  | { readonly ok: true; readonly size: bigint }
  | { readonly ok: false; readonly message: string };

const sizeMax = 100n;

/** Parses the size parameter of /new as a Go int. Unless `strict`, it must also be a plausible cluster size. */
export function parseSize(text: string | undefined, strict: boolean): SizeResult {
  if (text === undefined || text === '') return { ok: true, size: 3n };
  if (!/^[+-]?\d+$/.test(text)) {
    return { ok: false, message: `strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax` };
  }
  const size = BigInt(text.replace('+', ''));
  if (size !== BigInt.asIntN(64, size)) {
    const message = `strconv.Atoi: parsing ${JSON.stringify(text)}: value out of range`;
    return { ok: false, message };
  }
  if (!strict && (size < 1n || size > sizeMax)) {
    return { ok: false, message: `size must be between 1 and ${sizeMax}, not ${size}` };
  }
  return { ok: true, size };
}

export type Registration = {
  readonly id: string;
  readonly value: string;
  readonly createdIndex: number;
};

/** Splits registrations into the cluster's members and those that came too late, and counts the missing ones. */
export function classifyRegistrations(
  size: number,
  registrations: readonly Registration[],
): {
  readonly members: readonly Registration[];
  readonly late: readonly Registration[];
  readonly missing: number;
} {
  const sorted = [...registrations].sort((a, b) => a.createdIndex - b.createdIndex);
  const members = sorted.slice(0, size);
  return { members, late: sorted.slice(size), missing: Math.max(0, size - members.length) };
}
