// Validates OpenSSH public key lines. (sshd(8), AUTHORIZED_KEYS FILE FORMAT)

const keyTypePattern = /^(ssh-(rsa|dss|ed25519)|ecdsa-sha2-nistp\d+|sk-.*)$/;
/** Matches the options that may precede a key, such as `from="10.0.0.0/8",no-pty `. */
const keyOptionsPattern =
  /^(?=(?:no-|permit|restrict|command=|from=|environment=|principals=|tunnel=|expiry-time=|cert-authority|verify-required|pty|user-rc|(?:agent|port|x11)-forwarding))(?:[^\s"]|"(?:\\.|[^"\\])*")+\s+/i;

/** Returns the key type, the base64 data and the words of the comment, without any leading options. */
export function splitKeyFields(key: string): readonly string[] {
  return key.trim().replace(keyOptionsPattern, '').split(/\s+/);
}

/** Returns the reason why `key` is not an OpenSSH public key, or undefined if it is valid. */
export function findSshKeyProblem(key: string): string | undefined {
  const [keyType = '', data = ''] = splitKeyFields(key);
  if (!keyTypePattern.test(keyType)) return `"${keyType}" is not a key type`;
  if (data === keyType) return `"${keyType}" appears twice`;
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(data)) return `"${data.slice(0, 40)}" is not base64`;
  const bytes = Buffer.from(data, 'base64');
  const end = findFieldEnd(bytes, 0);
  if (bytes.toString('latin1', 4, end) !== keyType)
    return 'the key data does not match the key type';
  for (let offset = end; offset < bytes.length;) {
    offset = findFieldEnd(bytes, offset);
    if (offset > bytes.length) return 'the key is truncated';
  }
  return undefined;
}

/**
 * Returns the offset at which the field that begins at `start` ends. SSH key data is a sequence of
 * length-prefixed fields. (RFC 4253, 6.6)
 */
function findFieldEnd(bytes: Buffer, start: number): number {
  return bytes.length < start + 4 ? Infinity : start + 4 + bytes.readUInt32BE(start);
}
