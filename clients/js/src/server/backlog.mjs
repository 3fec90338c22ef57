/** Kept below what a node has confirmed. With the relay, a node that dies may have had more than its peers. */
const kMargin = 4 << 20;
/** The source waits while so many bytes are not confirmed. */
const kMostUnconfirmed = 32 << 20;
const kLongestChunk = 64 << 10;

/** The newest part of a body that grows: what its writer may have to send again. Offsets count from its first byte. */
export class Backlog {
  first = 0;
  end = 0;
  confirmed = 0;
  finished = false;
  #bytes = new Uint8Array(0);
  /** @type {(() => void)[]} */
  #waiting = [];

  get isFull() {
    return this.end - this.confirmed >= kMostUnconfirmed;
  }

  /** @param {Uint8Array} piece */
  append(piece) {
    if (this.end - this.first + piece.length > this.#bytes.length) {
      const first = Math.max(this.first, this.confirmed - kMargin);
      const kept = this.#bytes.subarray(first - this.first, this.end - this.first);
      this.#bytes = new Uint8Array(Math.ceil(1.5 * (kept.length + piece.length)));
      this.#bytes.set(kept);
      this.first = first;
    }
    this.#bytes.set(piece, this.end - this.first);
    this.end += piece.length;
    this.wake();
  }

  finish() {
    this.finished = true;
    this.wake();
  }

  /** @param {number} offset A node has the body up to here. It is `first` at least. */
  confirm(offset) {
    this.confirmed = offset;
    this.wake();
  }

  /** @param {number} offset */
  chunkAt(offset) {
    return this.#bytes.slice(offset - this.first, Math.min(this.end, offset + kLongestChunk) - this.first);
  }

  /** @returns {Promise<void>} */
  changed() {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  wake() {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
