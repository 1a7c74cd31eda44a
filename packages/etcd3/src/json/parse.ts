// Goes through JSON text value by value, with no object in between. Text that is no JSON is refused in the words of
// Go's parser; numbers keep their digits, since ids have 64 bits.

/** JSON that is no such message. A server answers with `code` and `message`, as etcd does. */
export class JsonError extends Error {
  override readonly name = 'JsonError';
  /** The code of gRPC for an invalid argument. */
  readonly code = 3;
}

/** How many objects and lists may lie within each other. */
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

  /** Where the next character is that is no blank. */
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

  /** The first character of the next value; there has to be one. */
  peek(): string {
    return this.text[this.at] ?? cutOff();
  }

  /** Passes over a value. */
  skip(place = 'looking for beginning of value'): void {
    const first = this.peek();
    if (first === '{') this.object(() => this.skip());
    else if (first === '[') this.list(() => this.skip());
    else if (first === '"') this.string();
    else if (first === '-' || isDigit(first)) this.number();
    else this.word(place);
  }

  /** Goes through an object, which begins here. `onMember` takes the value; `at` is where its name begins. */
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

  /** Goes through a list, which begins here. */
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

  /** The text that begins here. */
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

  /** The number that begins here, as it is written. */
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

  /** `true`, `false` or `null`. `context` says what is missing when none of them begins here. */
  word(place = 'looking for beginning of value'): string {
    const word = words[this.peek()] ?? this.#refuse(place);
    for (const letter of word) {
      if (this.#here() !== letter) this.#refuse(`in literal ${word} (expecting ${quoted(letter)})`);
      this.#at++;
    }
    return word;
  }

  /** Throws what Go says of the character here. */
  #refuse(place: string): never {
    const character = String.fromCodePoint(this.text.codePointAt(this.#at) ?? cutOff());
    throw new JsonError(`invalid character ${quoted(character)} ${place}`);
  }

  /** The value that begins here; there has to be one. */
  #here(): string {
    return this.text[this.#at] ?? cutOff();
  }

  /** Over all that is like this, which may be nothing. */
  #pass(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    pattern.test(this.text);
    this.#at = pattern.lastIndex;
  }

  /** Over the opening brace or bracket. */
  #enter(): void {
    if (++this.#depth > depthMax) throw new JsonError('exceeded max depth');
    this.#at++;
  }

  /** Over the closing one. */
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
