// Paths of nodes. Pure.

import { address } from "./route";

export const below = (path: string, name: string): string => path === "/" ? `/${name}` : `${path}/${name}`;
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";
export const lastOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

// "/", "/app", "/app/config"
export function wayTo(path: string): string[] {
  const way = ["/"];
  for (const name of path.split("/").filter(Boolean)) way.push(below(way[way.length - 1], name));
  return way;
}

// The address of a question with these texts in it.
export const question = (path: string, texts: Record<string, string>): string =>
  `${path}?${Object.entries(texts).map(([name, text]) => `${name}=${encodeURIComponent(text)}`).join("&")}`;

export const nodeAddress = (path: string): string => address("tree", path.slice(1));
