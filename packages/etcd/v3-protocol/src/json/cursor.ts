// A pull parser that walks JSON text without building objects. Syntax errors have the messages of
// Go's parser. Numbers are returned as text, because IDs need all 64 bits.

/**
 * The JSON is invalid or does not match the message type. The server sends this error's `code` and
 * `message` to the client, as etcd does.
 */
export class JsonError extends Error {
  override readonly name = 'JsonError';
  /** The gRPC code InvalidArgument. */
  readonly code = 3;
}

const depthMax = 1_000;

const digitsPattern = /\d*/y;
const unescapedTextPattern = /[^"\\\u0000-\u001f]*/y;
const literals: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };

export class JsonCursor {
  readonly text: string;
  #offset = 0;
  #depth = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** Skips whitespace and returns the offset of the next character. */
  get offset(): number {
    for (;;) {
      const code = this.text.charCodeAt(this.#offset);
      if (code !== 32 && code !== 10 && code !== 13 && code !== 9) return this.#offset;
      this.#offset++;
    }
  }

  isAtEnd(): boolean {
    return this.offset === this.text.length;
  }

  /** Returns the next character after any whitespace. Throws at the end of the text. */
  peek(): string {
    return this.text[this.offset] ?? failAtEof();
  }

  skip(context = 'looking for beginning of value'): void {
    const first = this.peek();
    if (first === '{') this.readObject(() => this.skip());
    else if (first === '[') this.readArray(() => this.skip());
    else if (first === '"') this.readString();
    else if (first === '-' || isDigit(first)) this.readNumber();
    else this.readLiteral(context);
  }

  /** The callback must consume the property's value. */
  readObject(onProperty: (name: string, nameOffset: number) => void): void {
    this.#enter();
    if (this.peek() !== '}') {
      for (;;) {
        if (this.peek() !== '"') this.#fail('looking for beginning of object key string');
        const nameOffset = this.#offset;
        const name = this.readString();
        if (this.peek() !== ':') this.#fail('after object key');
        this.#offset++;
        onProperty(name, nameOffset);
        const delimiter = this.peek();
        if (delimiter === '}') break;
        if (delimiter !== ',') this.#fail('after object key:value pair');
        this.#offset++;
      }
    }
    this.#leave();
  }

  /** `onElement` must consume each element. */
  readArray(onElement: () => void): void {
    this.#enter();
    if (this.peek() !== ']') {
      for (;;) {
        onElement();
        const delimiter = this.peek();
        if (delimiter === ']') break;
        if (delimiter !== ',') this.#fail('after array element');
        this.#offset++;
      }
    }
    this.#leave();
  }

  readString(): string {
    const start = ++this.#offset;
    this.#skipPattern(unescapedTextPattern);
    if (this.#current() === '"') return this.text.slice(start, this.#offset++);
    while (this.#current() !== '"') {
      if (this.#current() !== '\\') this.#fail('in string literal');
      this.#offset++;
      this.#skipEscape();
      this.#skipPattern(unescapedTextPattern);
    }
    this.#offset++;
    return JSON.parse(this.text.slice(start - 1, this.#offset)) as string;
  }

  /** Returns the number at the cursor as it is written. */
  readNumber(): string {
    const start = this.#offset;
    if (this.#current() === '-') this.#offset++;
    if (this.text[this.#offset] === '0') this.#offset++;
    else this.#skipDigits('in numeric literal');
    if (this.text[this.#offset] === '.') {
      this.#offset++;
      this.#skipDigits('after decimal point in numeric literal');
    }
    if (/[eE]/.test(this.text[this.#offset] ?? '')) {
      this.#offset++;
      if (/[+-]/.test(this.text[this.#offset] ?? '')) this.#offset++;
      this.#skipDigits('in exponent of numeric literal');
    }
    return this.text.slice(start, this.#offset);
  }

  /**
   * Reads `true`, `false` or `null`. If none of them is at the cursor, throws an error whose
   * message ends with `context`.
   */
  readLiteral(context = 'looking for beginning of value'): string {
    const literal = literals[this.peek()] ?? this.#fail(context);
    for (const letter of literal) {
      if (this.#current() !== letter)
        this.#fail(`in literal ${literal} (expecting ${quoteCharacter(letter)})`);
      this.#offset++;
    }
    return literal;
  }

  /** Throws Go's error for the character at the cursor. */
  #fail(context: string): never {
    const character = String.fromCodePoint(this.text.codePointAt(this.#offset) ?? failAtEof());
    throw new JsonError(`invalid character ${quoteCharacter(character)} ${context}`);
  }

  /** Returns the character at the cursor. Throws at the end of the text. */
  #current(): string {
    return this.text[this.#offset] ?? failAtEof();
  }

  /** Advances past the match of a sticky pattern, which may be empty. */
  #skipPattern(pattern: RegExp): void {
    pattern.lastIndex = this.#offset;
    pattern.test(this.text);
    this.#offset = pattern.lastIndex;
  }

  /** Consumes an opening brace or bracket. */
  #enter(): void {
    if (++this.#depth > depthMax) throw new JsonError('exceeded max depth');
    this.#offset++;
  }

  /** Consumes a closing brace or bracket. */
  #leave(): void {
    this.#offset++;
    this.#depth--;
  }

  #skipEscape(): void {
    const kind = this.#current();
    if (!'"\\/bfnrtu'.includes(kind)) this.#fail('in string escape code');
    this.#offset++;
    for (let remaining = kind === 'u' ? 4 : 0; remaining > 0; remaining--) {
      if (!/[\da-fA-F]/.test(this.#current())) this.#fail('in \\u hexadecimal character escape');
      this.#offset++;
    }
  }

  #skipDigits(context: string): void {
    if (!isDigit(this.#current())) this.#fail(context);
    this.#skipPattern(digitsPattern);
  }
}

function failAtEof(): never {
  throw new JsonError('unexpected EOF');
}

export function isDigit(character: string): boolean {
  return character >= '0' && character <= '9';
}

function quoteCharacter(character: string): string {
  if (character === "'") return "'\\''";
  if (character === '"') return "'\"'";
  return `'${JSON.stringify(character).slice(1, -1)}'`;
}
