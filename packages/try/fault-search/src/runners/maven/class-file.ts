// Parses the parts of a Java class file that show its tests (The Java Virtual Machine Specification, chapter 4).
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readProjectFile } from '../files.js';
import { TestListingError } from '../runner.js';

export type Member = { readonly name: string; readonly annotations: readonly string[] };

export type ClassFile = Member & {
  /** True for abstract classes and for interfaces. */
  readonly isAbstract: boolean;
  /** The superclass and the interfaces. */
  readonly parents: readonly string[];
  readonly methods: readonly Member[];
};

/** Maps class names to classes. */
export type Classes = ReadonlyMap<string, ClassFile>;

const abstractFlag = 0x400;
const utf8Tag = 1;
const classTag = 7;
/**
 * Maps the tag of each fixed-size constant to its size in bytes. An 8-byte constant takes two entries in the
 * constant pool.
 */
const constantSizes: Readonly<Record<number, number>> = {
  3: 4,
  4: 4,
  5: 8,
  6: 8,
  8: 2,
  9: 4,
  10: 4,
  11: 4,
  12: 4,
  15: 3,
  16: 2,
  17: 4,
  18: 4,
  19: 2,
  20: 2,
};

export function readClassFiles(directory: string): Classes {
  return new Map(
    readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.class'))
      .sort()
      .map((file) => parseClassFile(readProjectFile(join(directory, file))))
      .map((classFile) => [classFile.name, classFile]),
  );
}

function parseClassFile(bytes: Buffer): ClassFile {
  let offset = 8;
  const take = (size: number): Buffer => bytes.subarray(offset, (offset += size));
  const u2 = (): number => take(2).readUInt16BE();
  const repeat = <T>(read: () => T): T[] => Array.from({ length: u2() }, read);

  const texts = new Map<number, string>();
  const classes = new Map<number, number>();
  for (let index = 1, count = u2(); index < count; index += 1) {
    const tag = take(1).readUInt8();
    const size = constantSizes[tag];
    if (tag === utf8Tag) texts.set(index, take(u2()).toString());
    else if (tag === classTag) classes.set(index, u2());
    else if (size === undefined)
      throw new TestListingError(`a class file contains the unknown constant pool tag ${tag}`);
    else index += take(size).length === 8 ? 1 : 0;
  }
  const readText = (index = u2()): string => texts.get(index) ?? '';
  const readClassName = (): string => readText(classes.get(u2()) ?? 0).replaceAll('/', '.');

  function skipValue(): void {
    const tag = take(1).toString();
    if (tag === '@') readAnnotation();
    else if (tag === '[') repeat(skipValue);
    else take(tag === 'e' ? 4 : 2);
  }
  function readAnnotation(): string {
    const type = readText().slice(1, -1).replaceAll('/', '.');
    repeat(() => {
      u2();
      skipValue();
    });
    return type;
  }
  function readAnnotations(): string[] {
    return repeat(() => {
      const name = readText();
      const size = take(4).readUInt32BE();
      if (name === 'RuntimeVisibleAnnotations') return repeat(readAnnotation);
      take(size);
      return [];
    }).flat();
  }
  function readMember(): Member {
    const [, name] = [u2(), readText(), u2()];
    return { name, annotations: readAnnotations() };
  }

  const isAbstract = (u2() & abstractFlag) !== 0;
  const name = readClassName();
  const parents = [readClassName(), ...repeat(readClassName)];
  // Skip the fields.
  repeat(readMember);
  const methods = repeat(readMember);
  return { name, isAbstract, parents, methods, annotations: readAnnotations() };
}
