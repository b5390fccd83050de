package server

import (
	"context"
	"net/http"
)

func (s *Server) CollectRound(ctx context.Context) { s.collectGarbage(ctx) }

func (s *Server) AdminHandler() http.Handler { return s.httpServers[0].Handler }
