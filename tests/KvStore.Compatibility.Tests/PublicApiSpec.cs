using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using KvStore.Manual;

namespace KvStore.Compatibility;

/// <summary>The public API is what the manual needs: no less, and no more. eng/PublicApi.targets detects its changes.</summary>
public sealed partial class PublicApiSpec
{
    private static readonly string Checkout = FindCheckout();

    private static readonly UserPages Pages = new(Checkout);

    private static readonly SampleCompiler Compiler = new(
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => new AssemblyFile(path)));

    [Fact]
    public void All_code_in_the_manual_compiles_without_access_to_internals()
    {
        var errors = Compiler.ErrorsOf(Pages);

        Assert.True(errors.Count == 0, $"tests/Manual/SampleContext.cs has what a fragment may assume.\n{Lines(errors)}");
    }

    [Theory]
    [InlineData("_ = KvStore.Wire.ClientProtocol.GetRing.Instance;", "CS0122")]
    [InlineData("await client.GetRingAsync();", "GetRingAsync")]
    [InlineData("#:package KvStore.Client@1.0.0\nKvStore.Node.Kv.DefaultConfig();", "CS0234")]
    public void Code_that_an_application_could_not_compile_is_reported(string block, string error) =>
        Assert.Contains(error, Lines(Compiler.ErrorsOf([block])), StringComparison.Ordinal);

    [Fact]
    public void Each_public_type_is_named_by_a_page_or_an_example_or_is_reached_from_one_that_is()
    {
        var undocumented = TypesNotNeededBy(WordsOfPagesAndExamples()).Select(type => $"{type}").Order().ToList();

        Assert.True(undocumented.Count == 0, $"Make these types internal, or document them:\n{Lines(undocumented)}");
    }

    [Fact]
    public void A_type_is_needed_through_members_and_extension_methods_but_not_through_its_assembly()
    {
        var unneeded = TypesNotNeededBy(["KvNode", "AddKvStoreClient"]);

        Assert.DoesNotContain(typeof(Core.Placement.RingMember), unneeded);
        Assert.DoesNotContain(typeof(Hosting.KvStoreServiceExtensions), unneeded);
        Assert.Contains(typeof(Node.KvSetup), unneeded);
    }

    private static List<Type> TypesNotNeededBy(HashSet<string> words)
    {
        var types = Libraries().SelectMany(library => library.GetExportedTypes()).ToList();
        var named = types.Where(type => NamesOf(type).Any(words.Contains));
        return [.. types.Except(ExposedTypes.From(named))];
    }

    /// <summary>A program calls an extension method without naming its class.</summary>
    private static IEnumerable<string> NamesOf(Type type) =>
        type.GetMethods().Where(method => method.IsDefined(typeof(ExtensionAttribute))).Select(method => method.Name)
            .Append(type.Name.Split('`')[0]);

    /// <summary>A library that this project does not reference fails to load, so none is overlooked.</summary>
    private static IEnumerable<Assembly> Libraries() => PublishedLibraries.In(Checkout).Select(Assembly.Load);

    private static HashSet<string> WordsOfPagesAndExamples()
    {
        var examples = Directory.EnumerateFiles(Path.Combine(Checkout, "examples"), "*.cs", SearchOption.AllDirectories);
        var code = Pages.Paths.SelectMany(page => Pages.CSharpBlocksOf(page).Concat(Pages.InlineCodeOf(page)))
            .Concat(examples.Select(File.ReadAllText));
        return [.. code.SelectMany(text => Word().Matches(text)).Select(word => word.Value)];
    }

    private static string Lines(IEnumerable<string> lines) => string.Join('\n', lines);

    private static string FindCheckout([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();
}
