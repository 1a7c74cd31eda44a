// A minimal parser for the XML that Azure and VMware write. It keeps elements and attributes,
// strips namespace prefixes, and ignores text content.

export type XmlElement = {
  readonly name: string;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly XmlElement[];
};

const name = String.raw`[^\s/>=<"']+`;
const attribute = String.raw`\s+(${name})\s*=\s*("[^"<]*"|'[^'<]*')`;
const skipped = /<!--[^]*?-->|<!\[CDATA\[[^]*?\]\]>|<\?[^]*?\?>|<![A-Z][^>]*>/y;
const tag = new RegExp(`<(/?)(${name})((?:${attribute})*)\\s*(/?)>`, 'y');

/** Returns the root element. Throws an error with the line number if the XML is malformed. */
export function parseXml(text: string): XmlElement {
  const root = { name: '', attributes: new Map<string, string>(), children: [] as XmlElement[] };
  const open: { readonly name: string; readonly children: XmlElement[] }[] = [root];
  for (let at = text.indexOf('<'); at >= 0; at = text.indexOf('<', at)) {
    skipped.lastIndex = at;
    tag.lastIndex = at;
    if (skipped.test(text)) {
      at = skipped.lastIndex;
      continue;
    }
    const [found, end, written = '', attributes = '', , , isEmpty] = tag.exec(text) ?? [];
    const inner = open.at(-1);
    if (found === undefined || inner === undefined) throw broken(text, at);
    at += found.length;
    if (end === '/') {
      if (inner.name !== written || open.length === 1) throw broken(text, at - found.length);
      open.pop();
      continue;
    }
    const element = {
      name: localName(written),
      attributes: readAttributes(attributes),
      children: [],
    };
    inner.children.push(element);
    if (isEmpty !== '/') open.push({ name: written, children: element.children });
  }
  const [first] = root.children;
  if (first === undefined || open.length > 1) throw broken(text, text.length);
  return first;
}

/** Returns the descendants at the given path of element names. */
export function elementsAt(element: XmlElement, ...path: readonly string[]): readonly XmlElement[] {
  return path.reduce<readonly XmlElement[]>(
    (found, wanted) =>
      found.flatMap(({ children }) => children.filter((one) => one.name === wanted)),
    [element],
  );
}

function readAttributes(text: string): ReadonlyMap<string, string> {
  const pairs = [...text.matchAll(new RegExp(attribute, 'g'))];
  return new Map(
    pairs.map(([, written = '', value = '']) => [localName(written), plain(value.slice(1, -1))]),
  );
}

function localName(written: string): string {
  return written.slice(written.indexOf(':') + 1);
}

const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
};

function plain(text: string): string {
  return text.replace(/&(?:#(\d{1,7})|#x([0-9a-f]{1,6})|(\w+));/gi, (whole, ...found) => {
    const [decimal, hex, word] = found as (string | undefined)[];
    if (word !== undefined) return entities[word] ?? whole;
    const code = decimal === undefined ? parseInt(hex ?? '', 16) : Number(decimal);
    return code <= 0x10ffff ? String.fromCodePoint(code) : whole;
  });
}

function broken(text: string, at: number): Error {
  return new Error(`line ${text.slice(0, at).split('\n').length}: the XML is not well-formed`);
}
