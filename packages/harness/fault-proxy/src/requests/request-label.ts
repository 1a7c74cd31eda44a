// A readable description of a request. Keys are stored separately from the text between them, so
// that they can be shown in full, or with the parts that vary between runs masked.

/** The parts of a label, which alternate between text and keys. Keys are at the odd indexes. */
export type LabelParts = readonly string[];

export class RequestLabel {
  readonly parts: string[] = [''];

  append(text: string): this {
    this.parts.push(`${this.parts.pop() ?? ''}${text}`);
    return this;
  }

  /**
   * Appends a key in printable form. `bytes` is a binary string with one character per byte, as in decoded v3
   * messages.
   */
  appendKey(bytes: string): this {
    this.parts.push(formatKey(bytes), '');
    return this;
  }
}

export function extractKeys(parts: LabelParts): LabelParts {
  return parts.filter((_, index) => index % 2 === 1);
}

export function mapKeys(parts: LabelParts, transform: (key: string) => string): LabelParts {
  return parts.map((part, index) => (index % 2 === 0 ? part : transform(part)));
}

function formatKey(bytes: string): string {
  const text = Buffer.from(bytes, 'latin1').toString();
  const printable = text.includes('\ufffd') ? bytes : text;
  return printable.replace(/[\0-\x1f\x7f-\x9f]/g, (character) => {
    return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}
