using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace KvStore.Analyzers;

/// <summary>Recognizes the expressions that pack several steps into one. Pure.</summary>
internal static class PackedSyntax
{
    /// <summary>Whether it has the form <c>(a, b) = (x, y)</c> or <c>var (a, b) = (x, y)</c>, and is not a swap.</summary>
    public static bool AssignsSeveralValues(AssignmentExpressionSyntax assignment)
    {
        if (assignment.Right is not TupleExpressionSyntax values) return false;
        if (assignment.Left is DeclarationExpressionSyntax) return true;
        if (assignment.Left is not TupleExpressionSyntax targets) return false;
        var isSwap = SortedElements(targets).SequenceEqual(SortedElements(values));
        return !isSwap;
    }

    /// <summary>Whether it both tests and names one value, as in <c>Read() is > 0 and var count</c>.</summary>
    public static bool TestsAndDeclares(IsPatternExpressionSyntax test) => test.Pattern.DescendantNodes()
        .Any(static node => node is VarPatternSyntax && node.Parent.IsKind(SyntaxKind.AndPattern));

    private static IEnumerable<string> SortedElements(TupleExpressionSyntax tuple) =>
        tuple.Arguments.Select(static argument => argument.Expression.ToString()).Order(StringComparer.Ordinal);
}
