// Keeps files and account pictures loading. When the page has moved to another node, their URLs
// lead there, with a token, because the browser may have no cookie for that host. A picture or
// player that fails twice becomes a download.
//
// The page's policy allows no pictures from a node that joined later. Such a picture is fetched,
// and shown from a blob. The blob's URL has the file's URL as its fragment.

export class FileUrls {
  /** @param {() => string} serving  origin of the node that serves the page now
   * @param {(origin: string) => boolean} isInPolicy */
  constructor(serving, isInPolicy) {
    this.serving = serving;
    this.isInPolicy = isInPolicy;
    this.token = "";
    /** @type {WeakSet<Element>} */
    this.retried = new WeakSet();
    /** @type {WeakMap<Element, Element>} what each card of a failed file has replaced */
    this.failed = new WeakMap();
    /** @type {(media: any) => void} replaces a picture or player with a card: setup_files.js */
    this.giveUp = () => {};
    /** Replaces the token if it has ended early: setup_files.js */
    this.checkToken = () => {};
    /** Lets custom emoji that have failed load again: rare_team_emoji.js */
    this.onRevive = () => {};
    document.addEventListener("error", ({ target }) => this.onError(target), true);
  }

  /** Is empty while the page's origin serves it. */
  base() { return this.serving() === location.origin ? "" : this.serving(); }

  /** Returns the URL of the same file at the serving node. @param {string} url */
  of(url, isDownload = url.includes("download=1")) {
    const query = [/\bkey=[\w-]+/.exec(url), isDownload && "download=1", this.base() && this.token && `token=${encodeURIComponent(this.token)}`].filter(Boolean).join("&");
    return this.base() + new URL(url.replace(/^blob:.*?#/, ""), location.href).pathname + (query && `?${query}`);
  }

  /** @param {Element} element */
  point(element) {
    for (const name of ["href", "src", "poster"]) {
      const url = element.getAttribute(name);
      if (!url || [url, url.split("#")[1]].includes(this.of(url))) continue;
      if (name === "src" && element instanceof HTMLMediaElement) this.load(element);
      else element.setAttribute(name, this.of(url));
    }
  }

  /** Leaves loaded pictures and begun videos alone: a new URL would load them again. */
  pointAll() {
    if (this.token) for (const one of FileUrls.all()) if (!(one.complete && one.naturalWidth) && !one.currentTime) this.point(one);
  }

  /** @returns {NodeListOf<any>} */
  static all() {
    return document.querySelectorAll(":is(.files, .ava, .viewer) :is(a, img, video, audio)");
  }

  /** With a new connection or token, failed files get another chance. */
  revive() {
    this.retried = new WeakSet();
    for (const card of document.querySelectorAll(".files .file")) {
      const before = this.failed.get(card), media = before?.querySelector("img, video, audio");
      if (!before || !media) continue;
      card.replaceWith(before);
      this.load(media);
    }
    this.pointAll();
    this.onRevive();
  }

  /** Loads a picture or video again. A video keeps its position. @param {any} media */
  load(media) {
    const { currentTime, paused } = media;
    media.src = this.of(media.src);
    if (!currentTime) return;
    media.currentTime = currentTime;
    if (!paused) media.play().catch(() => {});
  }

  /** Call this when a picture has failed. Resolves to true if it now gets a copy.
   * @param {HTMLImageElement} image */
  async copy(image) {
    const { src } = image, node = this.serving();
    if (this.isInPolicy(node) || !src.startsWith(node) || !this.token) return false;
    const blob = await fetch(src).then(response => (response.ok ? response.blob() : null)).catch(() => null);
    if (!blob || image.src !== src) return !!blob;
    const url = URL.createObjectURL(blob);
    image.src = `${url}#${src}`;
    for (const type of ["load", "error"]) image.addEventListener(type, () => URL.revokeObjectURL(url), { once: true });
    return true;
  }

  /** @param {any} media */
  async onError(media) {
    if (!media.matches?.(":is(.files, .ava, .viewer) :is(img, video, audio)")) return;
    if (media.localName === "img" && await this.copy(media)) return;
    if (!this.retried.has(media)) {
      this.retried.add(media);
      this.checkToken();
      // A long video may outlive several tokens, so progress earns it another retry.
      const { currentTime } = media;
      media.ontimeupdate = () => media.currentTime > currentTime + 10 && this.retried.delete(media);
      setTimeout(() => this.load(media), 1000);
      return;
    }
    if (media.closest(".shot, figure")) this.giveUp(media);
    else media.remove();
  }
}
