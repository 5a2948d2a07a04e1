// The element <team-emoji name="shipit">:shipit:</team-emoji>. Its picture is in its shadow tree.
// So the client, copying and screen readers see only the text, and a clone draws itself.
import { Options } from "../dialogs/options.js";

const { make } = Options;
const STILL_PX = 96; // the longer side of a canvas; each one has its own memory

/** @template {Element} E @param {string} name @param {E} element */
function part(name, element) {
  element.setAttribute("part", name);
  return element;
}

/** A canvas gets only the first frame of an animation. @param {HTMLImageElement} image */
function stillOf(image) {
  const scale = STILL_PX / Math.max(image.width, image.height, STILL_PX);
  const canvas = make("canvas", {
    width: Math.ceil(image.width * scale),
    height: Math.ceil(image.height * scale),
  });
  const pen = canvas.getContext("2d");
  if (pen) pen.imageSmoothingQuality = "high";
  pen?.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** Defines the element. Returns a function to call when a path may have changed, or when a picture
 * that has failed may load now.
 * @param {(name: string) => string | undefined} pathOf
 * @param {import("../connection/file_urls.js").FileUrls} fileUrls */
export function definePicture(pathOf, fileUrls) {
  /** Returns "" while a page that has moved waits for its token. @param {string} path */
  const urlOf = path => (fileUrls.base() && !fileUrls.token ? "" : fileUrls.of(path));
  const calm = matchMedia("(prefers-reduced-motion: reduce)");
  /** @type {Set<Picture>} */
  const connected = new Set();
  /** @type {Set<string>} paths that the browser has in its cache */
  const loaded = new Set();
  /** @type {Set<string>} */
  const failed = new Set();
  const sight = new IntersectionObserver(entries => {
    for (const { target, isIntersecting } of entries)
      if (isIntersecting) /** @type {Picture} */ (target).load();
  });

  class Picture extends HTMLElement {
    static observedAttributes = ["name"];

    constructor() {
      super();
      this.root = this.attachShadow({ mode: "open" });
      /** @type {string | undefined} of the picture that it shows; "" = it shows the name */
      this.path = undefined;
      /** @type {HTMLElement | undefined} waits for its picture */
      this.box = undefined;
    }

    connectedCallback() {
      connected.add(this);
      this.draw();
    }

    disconnectedCallback() {
      connected.delete(this);
      sight.unobserve(this);
    }

    attributeChangedCallback() {
      this.path = undefined;
      if (connected.has(this)) this.draw();
    }

    get name() {
      return this.getAttribute("name") ?? "";
    }

    draw() {
      const wanted = pathOf(this.name) ?? "";
      const path = failed.has(wanted) ? "" : wanted;
      if (path !== this.path) {
        this.path = path;
        const slot = make("slot", {});
        this.box = path
          ? part("box", make("span", {}, part("name", make("span", {}, slot))))
          : undefined;
        this.root.replaceChildren(this.box ?? slot);
      }
      if (loaded.has(path)) this.load();
      else if (this.box) sight.observe(this);
    }

    load() {
      const { box, path } = this;
      sight.unobserve(this);
      const src = path && urlOf(path);
      if (!box || !path || !src) return;
      this.box = undefined;
      const image = make("img", { alt: "", src });
      const show = () => {
        image.onload = null;
        loaded.add(path);
        const picture = part("picture", calm.matches ? stillOf(image) : image);
        picture.ariaHidden = "true";
        // A reaction and a row of a list show the name in their own way.
        if (!this.closest("button, [role=option]")) picture.title = `:${this.name}:`;
        box.append(picture);
      };
      image.onload = show;
      image.onerror = async () => {
        if (await fileUrls.copy(image)) return;
        // If the page has another node or token meanwhile, try with that.
        if (urlOf(path) === src) {
          failed.add(path);
          fileUrls.checkToken();
        }
        this.path = undefined;
        if (this.isConnected) this.draw();
      };
      if (image.complete && image.naturalWidth) show();
    }
  }
  customElements.define("team-emoji", Picture);

  calm.onchange = () => {
    for (const one of connected) {
      one.path = undefined;
      one.draw();
    }
  };
  return () => {
    failed.clear();
    for (const one of connected) one.draw();
  };
}
