using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;

namespace KvStore.Analyzers;

/// <summary>Reports <see cref="PackedSyntax"/>, so that each statement does one thing. Thread-safe.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class OneStepAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor TupleAssignment = Rule("KV0001", "Assign one value in each statement");

    private static readonly DiagnosticDescriptor DeclaringTest = Rule("KV0002", "Declare the variable first, and then test it");

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [TupleAssignment, DeclaringTest];

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterSyntaxNodeAction(CheckAssignment, SyntaxKind.SimpleAssignmentExpression);
        context.RegisterSyntaxNodeAction(CheckTest, SyntaxKind.IsPatternExpression);
    }

    private static void CheckAssignment(SyntaxNodeAnalysisContext context)
    {
        if (PackedSyntax.AssignsSeveralValues((AssignmentExpressionSyntax)context.Node)) Report(context, TupleAssignment);
    }

    private static void CheckTest(SyntaxNodeAnalysisContext context)
    {
        if (PackedSyntax.TestsAndDeclares((IsPatternExpressionSyntax)context.Node)) Report(context, DeclaringTest);
    }

    private static void Report(SyntaxNodeAnalysisContext context, DiagnosticDescriptor rule) =>
        context.ReportDiagnostic(Diagnostic.Create(rule, context.Node.GetLocation()));

    private static DiagnosticDescriptor Rule(string id, string advice) =>
        new(id, advice, advice, "Readability", DiagnosticSeverity.Warning, isEnabledByDefault: true);
}
