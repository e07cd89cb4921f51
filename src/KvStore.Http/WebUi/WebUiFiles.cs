using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace KvStore.Http.WebUi;

/// <summary>Serves the files of the Site folder, which are embedded in the assembly unchanged.</summary>
internal static class WebUiFiles
{
    private static readonly EntityTagHeaderValue Build = new($"\"{typeof(WebUiFiles).Module.ModuleVersionId:N}\"");

    public static IResult Find(string? name)
    {
        name ??= "index.html";
        return TypeOf(name) is { } type && typeof(WebUiFiles).Assembly.GetManifestResourceStream($"page/{name}") is { } file
            ? Results.Stream(file, $"{type}; charset=utf-8", entityTag: Build)
            : Results.NotFound();
    }

    private static string? TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html",
        ".js" => "text/javascript",
        ".css" => "text/css",
        ".svg" => "image/svg+xml",
        _ => null,
    };
}
