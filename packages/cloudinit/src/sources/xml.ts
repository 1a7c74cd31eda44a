// Reads the XML that Azure and VMware write. It keeps elements and attributes, strips namespace
// prefixes, and ignores text content.
import { SAXParser } from 'sax';

type XmlElement = {
  readonly name: string;
  readonly attributes: ReadonlyMap<string, string>;
  readonly children: readonly XmlElement[];
};

/** These errors do not affect the structure. An unknown entity stays as it is. */
const harmlessErrorPattern = /entity|comment|outside of root node|before first tag/;

/** Returns the root element. Throws an error with the line number if the XML is malformed. */
export function parseXml(text: string): XmlElement {
  const roots: XmlElement[] = [];
  const childLists = [roots];
  // `strictEntities` turns off HTML's entities.
  const parser = new SAXParser(true, { strictEntities: true, position: true });
  const syntaxError = (): Error => new Error(`line ${parser.line + 1}: the XML is not well-formed`);
  parser.onerror = ({ message }) => {
    if (!harmlessErrorPattern.test(message)) throw syntaxError();
    parser.resume();
  };
  parser.onopentag = (tag) => {
    const pairs = Object.entries(tag.attributes);
    const attributes = new Map(pairs.map(([name, value]) => [localName(name), value]));
    const children: XmlElement[] = [];
    childLists.at(-1)?.push({ name: localName(tag.name), attributes, children });
    childLists.push(children);
  };
  parser.onclosetag = () => void childLists.pop();
  // Accept a bare `&`, as in a URL that was pasted into the file.
  parser.write(text.replace(/&(?![#\w]+;)/g, '&amp;'));
  const [root] = roots;
  if (root === undefined || childLists.length > 1) throw syntaxError();
  parser.close();
  return root;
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

function localName(qualifiedName: string): string {
  return qualifiedName.slice(qualifiedName.indexOf(':') + 1);
}
