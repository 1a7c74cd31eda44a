// A minimal parser for the XML that Azure and VMware write. It keeps elements and attributes,
// strips namespace prefixes, and ignores text content.

export type XmlElement = {
  readonly name: string;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly XmlElement[];
};

const namePattern = String.raw`[^\s/>=<"']+`;
const attributePattern = String.raw`\s+(${namePattern})\s*=\s*("[^"<]*"|'[^'<]*')`;
const ignoredMarkupPattern = /<!--[^]*?-->|<!\[CDATA\[[^]*?\]\]>|<\?[^]*?\?>|<![A-Z][^>]*>/y;
const tagPattern = new RegExp(`<(/?)(${namePattern})((?:${attributePattern})*)\\s*(/?)>`, 'y');

/** Returns the root element. Throws an error with the line number if the XML is malformed. */
export function parseXml(text: string): XmlElement {
  const root = { name: '', attributes: new Map<string, string>(), children: [] as XmlElement[] };
  const openElements: { readonly name: string; readonly children: XmlElement[] }[] = [root];
  for (let offset = text.indexOf('<'); offset >= 0; offset = text.indexOf('<', offset)) {
    ignoredMarkupPattern.lastIndex = offset;
    tagPattern.lastIndex = offset;
    if (ignoredMarkupPattern.test(text)) {
      offset = ignoredMarkupPattern.lastIndex;
      continue;
    }
    const [tagText, closingSlash, qualifiedName = '', attributes = '', , , selfClosingSlash] =
      tagPattern.exec(text) ?? [];
    const parent = openElements.at(-1);
    if (tagText === undefined || parent === undefined) throw syntaxError(text, offset);
    offset += tagText.length;
    if (closingSlash === '/') {
      if (parent.name !== qualifiedName || openElements.length === 1)
        throw syntaxError(text, offset - tagText.length);
      openElements.pop();
      continue;
    }
    const element = {
      name: localName(qualifiedName),
      attributes: readAttributes(attributes),
      children: [],
    };
    parent.children.push(element);
    if (selfClosingSlash !== '/')
      openElements.push({ name: qualifiedName, children: element.children });
  }
  const [rootElement] = root.children;
  if (rootElement === undefined || openElements.length > 1) throw syntaxError(text, text.length);
  return rootElement;
}

/** Returns the descendants at the given path of element names. */
export function findElements(
  element: XmlElement,
  ...path: readonly string[]
): readonly XmlElement[] {
  return path.reduce<readonly XmlElement[]>(
    (matches, childName) =>
      matches.flatMap(({ children }) => children.filter((child) => child.name === childName)),
    [element],
  );
}

function readAttributes(text: string): ReadonlyMap<string, string> {
  const pairs = [...text.matchAll(new RegExp(attributePattern, 'g'))];
  return new Map(
    pairs.map(([, qualifiedName = '', value = '']) => [
      localName(qualifiedName),
      decodeEntities(value.slice(1, -1)),
    ]),
  );
}

function localName(qualifiedName: string): string {
  return qualifiedName.slice(qualifiedName.indexOf(':') + 1);
}

const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
};

function decodeEntities(text: string): string {
  return text.replace(/&(?:#(\d{1,7})|#x([0-9a-f]{1,6})|(\w+));/gi, (match, ...groups) => {
    const [decimal, hex, entityName] = groups as (string | undefined)[];
    if (entityName !== undefined) return entities[entityName] ?? match;
    const code = decimal === undefined ? parseInt(hex ?? '', 16) : Number(decimal);
    return code <= 0x10ffff ? String.fromCodePoint(code) : match;
  });
}

function syntaxError(text: string, offset: number): Error {
  return new Error(`line ${text.slice(0, offset).split('\n').length}: the XML is not well-formed`);
}
