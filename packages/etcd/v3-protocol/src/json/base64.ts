// Base64 encoding. Like etcd, the decoder accepts both alphabets, with or without padding.

const standardAlphabet = /^[A-Za-z0-9+/]*={0,2}$/;
const urlAlphabet = /^[A-Za-z0-9_-]*={0,2}$/;

/** Returns the bytes as a latin1 string, or undefined if the text is not base64. */
export function decodeBase64(text: string): string | undefined {
  const hasLineBreaks = text.includes('\n') || text.includes('\r');
  const stripped = hasLineBreaks ? text.replace(/[\r\n]/g, '') : text;
  if (!standardAlphabet.test(stripped) && !urlAlphabet.test(stripped)) return undefined;
  // As in Go, padding is expected if the length is a multiple of four, counting line breaks.
  const isPadded = text.length % 4 === 0;
  const hasValidLength = isPadded
    ? stripped.length % 4 === 0
    : !stripped.endsWith('=') && stripped.length % 4 !== 1;
  return hasValidLength ? Buffer.from(stripped, 'base64').toString('latin1') : undefined;
}

export function encodeBase64(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('base64');
}
