// A pull parser that walks JSON text without building objects. Syntax errors have the messages of
// Go's parser. Numbers are returned as text, because IDs need all 64 bits.

/**
 * The JSON is invalid or does not match the message type. Like etcd, a server responds with `code`
 * and `message`.
 */
export class JsonError extends Error {
  override readonly name = 'JsonError';
  /** The gRPC code InvalidArgument. */
  readonly code = 3;
}

/** Maximum nesting depth of objects and arrays. */
const depthMax = 1_000;

const digits = /\d*/y;
const plainText = /[^"\\\u0000-\u001f]*/y;
const words: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };

export class JsonCursor {
  readonly text: string;
  #at = 0;
  #depth = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** Skips whitespace and returns the offset of the next character. */
  get at(): number {
    for (;;) {
      const code = this.text.charCodeAt(this.#at);
      if (code !== 32 && code !== 10 && code !== 13 && code !== 9) return this.#at;
      this.#at++;
    }
  }

  isAtEnd(): boolean {
    return this.at === this.text.length;
  }

  /** Returns the next character after any whitespace. Throws at the end of the text. */
  peek(): string {
    return this.text[this.at] ?? cutOff();
  }

  /** Skips one value. */
  skip(place = 'looking for beginning of value'): void {
    const first = this.peek();
    if (first === '{') this.object(() => this.skip());
    else if (first === '[') this.list(() => this.skip());
    else if (first === '"') this.string();
    else if (first === '-' || isDigit(first)) this.number();
    else this.word(place);
  }

  /** Reads the object at the cursor. `onMember` must consume each value. */
  object(member: (name: string, at: number) => void): void {
    this.#enter();
    if (this.peek() !== '}') {
      for (;;) {
        if (this.peek() !== '"') this.#refuse('looking for beginning of object key string');
        const at = this.#at;
        const name = this.string();
        if (this.peek() !== ':') this.#refuse('after object key');
        this.#at++;
        member(name, at);
        const end = this.peek();
        if (end === '}') break;
        if (end !== ',') this.#refuse('after object key:value pair');
        this.#at++;
      }
    }
    this.#leave();
  }

  /** Reads the array at the cursor. `onElement` must consume each element. */
  list(element: () => void): void {
    this.#enter();
    if (this.peek() !== ']') {
      for (;;) {
        element();
        const end = this.peek();
        if (end === ']') break;
        if (end !== ',') this.#refuse('after array element');
        this.#at++;
      }
    }
    this.#leave();
  }

  string(): string {
    const begin = ++this.#at;
    this.#pass(plainText);
    if (this.#here() === '"') return this.text.slice(begin, this.#at++);
    while (this.#here() !== '"') {
      if (this.#here() !== '\\') this.#refuse('in string literal');
      this.#at++;
      this.#escape();
      this.#pass(plainText);
    }
    this.#at++;
    return JSON.parse(this.text.slice(begin - 1, this.#at)) as string;
  }

  /** Returns the number at the cursor as it is written. */
  number(): string {
    const begin = this.#at;
    if (this.#here() === '-') this.#at++;
    if (this.text[this.#at] === '0') this.#at++;
    else this.#digits('in numeric literal');
    if (this.text[this.#at] === '.') {
      this.#at++;
      this.#digits('after decimal point in numeric literal');
    }
    if (/[eE]/.test(this.text[this.#at] ?? '')) {
      this.#at++;
      if (/[+-]/.test(this.text[this.#at] ?? '')) this.#at++;
      this.#digits('in exponent of numeric literal');
    }
    return this.text.slice(begin, this.#at);
  }

  /** Reads `true`, `false` or `null`. `context` completes the error message if there is none. */
  word(place = 'looking for beginning of value'): string {
    const word = words[this.peek()] ?? this.#refuse(place);
    for (const letter of word) {
      if (this.#here() !== letter) this.#refuse(`in literal ${word} (expecting ${quoted(letter)})`);
      this.#at++;
    }
    return word;
  }

  /** Throws Go's error for the character at the cursor. */
  #refuse(place: string): never {
    const character = String.fromCodePoint(this.text.codePointAt(this.#at) ?? cutOff());
    throw new JsonError(`invalid character ${quoted(character)} ${place}`);
  }

  /** Returns the character at the cursor. Throws at the end of the text. */
  #here(): string {
    return this.text[this.#at] ?? cutOff();
  }

  /** Advances past the match of a sticky pattern, which may be empty. */
  #pass(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    pattern.test(this.text);
    this.#at = pattern.lastIndex;
  }

  /** Consumes an opening brace or bracket. */
  #enter(): void {
    if (++this.#depth > depthMax) throw new JsonError('exceeded max depth');
    this.#at++;
  }

  /** Consumes a closing brace or bracket. */
  #leave(): void {
    this.#at++;
    this.#depth--;
  }

  #escape(): void {
    const kind = this.#here();
    if (!'"\\/bfnrtu'.includes(kind)) this.#refuse('in string escape code');
    this.#at++;
    for (let left = kind === 'u' ? 4 : 0; left > 0; left--) {
      if (!/[\da-fA-F]/.test(this.#here())) this.#refuse('in \\u hexadecimal character escape');
      this.#at++;
    }
  }

  #digits(place: string): void {
    if (!isDigit(this.#here())) this.#refuse(place);
    this.#pass(digits);
  }
}

function cutOff(): never {
  throw new JsonError('unexpected EOF');
}

export function isDigit(character: string): boolean {
  return character >= '0' && character <= '9';
}

function quoted(character: string): string {
  if (character === "'") return "'\\''";
  if (character === '"') return "'\"'";
  return `'${JSON.stringify(character).slice(1, -1)}'`;
}
