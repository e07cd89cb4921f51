using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace KvStore.Manual;

/// <summary>
/// Compiles the blocks of C# in a page as an application would, which sees no internals. A block that names its packages is a
/// program. Any other block is a fragment, and may use what SampleContext.cs declares.
/// </summary>
internal sealed partial class SampleCompiler(IEnumerable<AssemblyFile> assemblies)
{
    private static readonly CSharpParseOptions Language = new(LanguageVersion.Preview);

    private static readonly string[] ImplicitUsings =
        ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Threading", "System.Threading.Tasks"];

    private static readonly string[] ImplicitWebUsings =
    [
        "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Http", "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting",
    ];

    private readonly Dictionary<AssemblyFile, PortableExecutableReference> _references =
        assemblies.ToDictionary(assembly => assembly, assembly => MetadataReference.CreateFromFile(assembly.Location));

    /// <summary>Returns the errors in all pages. It fails if it finds too few blocks for a manual.</summary>
    public IReadOnlyList<string> ErrorsOf(UserPages pages)
    {
        Assert.InRange(pages.Paths.Sum(page => pages.CSharpBlocksOf(page).Count), 40, int.MaxValue);
        return [.. pages.Paths.SelectMany(page => ErrorsOf(pages.CSharpBlocksOf(page)).Select(error => $"{page}: {error}"))];
    }

    /// <summary>Returns the errors in one page. Blocks with a namespace are the other files of that page's project.</summary>
    public IEnumerable<string> ErrorsOf(IReadOnlyList<string> blocks)
    {
        var files = blocks.Where(block => Namespace().IsMatch(block)).ToList();
        return blocks.Except(files).SelectMany(block =>
        {
            if (files.Count > 0) return Compile([block, .. files, Global(ImplicitWebUsings)], _references.Keys);
            return Package().IsMatch(block) ? CompileProgram(block) : CompileFragment(block);
        });
    }

    private IEnumerable<string> CompileProgram(string program)
    {
        var isWeb = program.Contains("#:sdk Microsoft.NET.Sdk.Web", StringComparison.Ordinal);
        var named = Package().Matches(program).Select(package => package.Groups[1].Value);
        var used = _references.Keys.Where(assembly => !assembly.IsOurs).Concat(WithDependencies(named));
        return Compile([Directive().Replace(program, ""), Global(isWeb ? ImplicitWebUsings : [])], used);
    }

    private IEnumerable<string> CompileFragment(string fragment)
    {
        var isMember = fragment.StartsWith("protected ", StringComparison.Ordinal);
        var code = isMember ? $"return; class Member : Account {{ Member() : base(\"\") {{ }} {fragment} }}" : fragment;
        return Compile([code, ReadContext(), Global(ImplicitWebUsings)], _references.Keys);
    }

    private IEnumerable<string> Compile(string[] files, IEnumerable<AssemblyFile> used)
    {
        var trees = files.Append(Global(ImplicitUsings)).Select(file => CSharpSyntaxTree.ParseText(file, Language));
        var options = new CSharpCompilationOptions(OutputKind.ConsoleApplication);
        return CSharpCompilation.Create("Application", trees, used.Select(assembly => _references[assembly]), options)
            .GetDiagnostics().Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)
            .Select(error => $"{error}");
    }

    private HashSet<AssemblyFile> WithDependencies(IEnumerable<string> names)
    {
        var found = new HashSet<AssemblyFile>();
        var next = new Stack<string>(names);
        while (next.TryPop(out var name))
        {
            var assembly = _references.Keys.FirstOrDefault(assembly => assembly.IsOurs && assembly.Name == name);
            if (assembly is null || !found.Add(assembly)) continue;
            foreach (var reference in assembly.ReadReferences()) next.Push(reference);
        }
        return found;
    }

    private static string Global(string[] namespaces) => string.Concat(namespaces.Select(name => $"global using {name};\n"));

    private static string ReadContext([CallerFilePath] string here = "") =>
        File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, "SampleContext.cs"));

    [GeneratedRegex("^namespace ", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^#:package ([\w.]+)@", RegexOptions.Multiline)]
    private static partial Regex Package();

    [GeneratedRegex("^#:.*", RegexOptions.Multiline)]
    private static partial Regex Directive();
}
