using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace KvStore.Conventions;

/// <summary>
/// The sizes of a C# file and its parts, in statements, so that comments and layout cost nothing. Declarations, switch arms,
/// lambdas and conditional expressions count as statements too, or one large expression would escape every limit. Immutable.
/// </summary>
internal sealed class CodeSize
{
    public CodeSize(string path, string text)
    {
        var root = CSharpSyntaxTree.ParseText(text).GetRoot();
        var members = root.DescendantNodes(node => node is CompilationUnitSyntax or MemberDeclarationSyntax).ToList();
        Path = path;
        Statements = StatementsOf(root);
        Types = [.. members.OfType<BaseTypeDeclarationSyntax>().Where(IsTopLevel).Select(SizeOfType)];
        Methods = [.. members.OfType<MemberDeclarationSyntax>().Where(IsMethod).Select(SizeOfMethod)];
    }

    /// <summary>The files of src and tests, each parsed once for all tests.</summary>
    public static IReadOnlyList<CodeSize> All { get; } =
    [
        .. Repository.FilesUnder("src", ".cs").Concat(Repository.FilesUnder("tests", ".cs"))
            .Select(path => new CodeSize(path, Repository.Text(path))),
    ];

    public static IEnumerable<CodeSize> OfSrc => All.Where(file => file.Path.StartsWith("src/", StringComparison.Ordinal));

    public string Path { get; }

    public int Statements { get; }

    /// <summary>The top-level types with their namespaces. Each includes its nested types.</summary>
    public IReadOnlyList<(string Name, int Statements)> Types { get; }

    /// <summary>Methods, constructors, properties and fields. Each includes its local functions and lambdas.</summary>
    public IReadOnlyList<(int Line, int Statements)> Methods { get; }

    private static bool IsTopLevel(BaseTypeDeclarationSyntax type) => type.Parent is not TypeDeclarationSyntax;

    private static bool IsMethod(MemberDeclarationSyntax member) =>
        member is { Parent: TypeDeclarationSyntax } and not BaseTypeDeclarationSyntax;

    private static (string Name, int Statements) SizeOfType(BaseTypeDeclarationSyntax type)
    {
        var space = (type.Parent as BaseNamespaceDeclarationSyntax)?.Name.ToString();
        return ($"{space}.{type.Identifier.Text}", StatementsOf(type));
    }

    private static (int Line, int Statements) SizeOfMethod(MemberDeclarationSyntax member) =>
        (member.GetLocation().GetLineSpan().StartLinePosition.Line + 1, StatementsOf(member));

    private static int StatementsOf(SyntaxNode node) => node.DescendantNodesAndSelf().Sum(WeightOf);

    private static int WeightOf(SyntaxNode node) => node switch
    {
        BlockSyntax or BreakStatementSyntax or GlobalStatementSyntax or BaseNamespaceDeclarationSyntax => 0,
        StatementSyntax or MemberDeclarationSyntax => 1,
        SwitchExpressionArmSyntax or LambdaExpressionSyntax or ConditionalExpressionSyntax => 1,
        _ => 0,
    };
}
