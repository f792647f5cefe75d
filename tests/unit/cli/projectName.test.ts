import { parse } from "yaml";
import { projectNameFor } from "../../../cli/init/files";
import { renderProject } from "../../../stack/projectFile";

test.each(["site", "2027", "no", "null", "-"])("a project in the folder %s keeps its name in YAML", (name) => {
    expect(parse(renderProject(projectNameFor(`/a/${name}`)), { version: "1.1" })).toMatchObject({ name });
});
