// The build gives the service worker the offline page's script and style as strings.
declare module "offline-*" {
    const text: string;
    export default text;
}
